namespace KvStore.Redis.Server.Statistics;

/// <summary>A connection's activity, for CLIENT LIST. Written by that connection, read by any thread.</summary>
internal sealed class ConnectionActivity(long connectedAt)
{
    private long _unsentReplies;
    private long _unsentBytes;

    public long ConnectedAt { get; } = connectedAt;

    public long LastReadAt { get; set; } = connectedAt;

    /// <summary>Null before the first command, and after an unknown one.</summary>
    public string? LastCommand { get; set; }

    /// <summary>Bytes that were received but not yet parsed, as of the end of the last read.</summary>
    public long UnparsedBytes { get; set; }

    public long UnsentReplies => Volatile.Read(ref _unsentReplies);

    public long UnsentBytes => Volatile.Read(ref _unsentBytes);

    public void ChangeUnsent(int replies, long bytes)
    {
        Interlocked.Add(ref _unsentReplies, replies);
        Interlocked.Add(ref _unsentBytes, bytes);
    }
}
