namespace KvStore.Redis.Server;

/// <summary>One parsed command: its name in upper case, and copies of its arguments.</summary>
internal sealed record RespCommand(string Name, IReadOnlyList<ReadOnlyMemory<byte>> Arguments)
{
    /// <summary>The name as the client wrote it, for errors that mention it.</summary>
    public string NameAsSent { get; init; } = Name;

    /// <summary>
    /// The size of a RESTORE payload that was too large to keep, and is empty among the arguments; otherwise 0.
    /// </summary>
    public long DiscardedBytes { get; init; }
}
