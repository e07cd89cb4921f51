namespace KvStore.Client;

/// <summary>The conditions and expiry for writing a strong key.</summary>
public sealed record StrongPutOptions
{
    /// <summary>No conditions and no expiry.</summary>
    public static readonly StrongPutOptions Default = new();

    /// <summary>
    /// The version that the key must have, from an earlier result, or 0 for a key that was never written; null for any version.
    /// </summary>
    public ulong? ExpectedVersion { get; init; }

    /// <summary>Whether to write only if the key has no value: it was never written, was deleted, or has expired.</summary>
    public bool OnlyIfAbsent { get; init; }

    /// <summary>The expiry time, with millisecond precision, by the clock of the key's leader; null for never.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The duration from which <see cref="ExpiresAt"/> was computed. A paused write then starts it later.</summary>
    internal TimeSpan? TimeToLive { get; init; }
}
