namespace KvStore.Core.PubSub;

/// <summary>The limits and timing of publish/subscribe between two nodes.</summary>
internal sealed record PubSubOptions
{
    /// <summary>The limit on the unacknowledged batches for a node in another site.</summary>
    public const int MaxBatchesInFlight = 1024;

    /// <summary>The size of the unacknowledged batches at which no further one is sent.</summary>
    public long MaxBytesInFlight { get; init; } = 8 * 1024 * 1024;

    /// <summary>The size at which a batch takes no further message, and separately no further count.</summary>
    public int BatchBytes { get; init; } = 96 * 1024;

    /// <summary>The size of the queued messages at which publishers wait for a peer that is not late.</summary>
    public long PauseBytes { get; init; } = 1024 * 1024;

    /// <summary>The size of the queued messages beyond which further ones are dropped.</summary>
    public long MaxQueuedBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>The number of unsent changes, beyond twice the topics, at which a new snapshot replaces them.</summary>
    public int SpareChanges { get; init; } = 1024;

    /// <summary>The age of an unacknowledged batch at which its peer is late, and is no longer waited for.</summary>
    public TimeSpan LateAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause before the first resend. It doubles up to <see cref="MaxResendAfter"/>.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest pause, and the only one for a large batch, whose copies would fill the link.</summary>
    public TimeSpan MaxResendAfter { get; init; } = TimeSpan.FromSeconds(5);
}
