namespace KvStore.Core.Handoff;

/// <summary>Settings for streaming a partition.</summary>
internal sealed record HandoffOptions
{
    /// <summary>The approximate size of a batch, in bytes. A link splits a message of more than 256 KiB.</summary>
    public int BatchBytes { get; init; } = 224 << 10;

    /// <summary>The maximum number of unacknowledged batches.</summary>
    public int Window { get; init; } = 4;

    /// <summary>
    /// The time that the receiver waits for a batch before it requests the stream again from its stored position.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);
}
