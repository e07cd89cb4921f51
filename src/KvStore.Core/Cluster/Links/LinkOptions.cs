namespace KvStore.Core.Links;

/// <summary>Batching and flow-control settings for the link to one peer.</summary>
internal sealed record LinkOptions
{
    /// <summary>The maximum time that a message is buffered while batches are in flight.</summary>
    public TimeSpan MaxGather { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The size at which a batch is sent regardless of the batches in flight. Larger messages are split into parts of this size.
    /// </summary>
    public int MaxBatchBytes { get; init; } = 256 * 1024;

    /// <summary>The number of messages at which a batch is sent regardless of the batches in flight.</summary>
    public int MaxBatchItems { get; init; } = 1024;

    /// <summary>
    /// The number of batches in flight at which buffering starts. Only a batch that fills this window requests an acknowledgment.
    /// Other acknowledgments ride on the peer's traffic, so a single request and its reply cost two messages.
    /// </summary>
    public int MaxInFlight { get; init; } = 4;

    /// <summary>
    /// The number of pending requests to one peer at which further ones are refused immediately. A request for many keys counts
    /// once for each.
    /// </summary>
    public int MaxAsks { get; init; } = 4096;

    /// <summary>
    /// The maximum number of queued or unacknowledged bytes to one peer. Further messages are refused immediately.
    /// </summary>
    public long MaxBytes { get; init; } = 32L << 20;

    /// <summary>The upper limit on any request's timeout.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The interval between hellos until the peer replies. After two intervals, the peer counts as unreachable.
    /// </summary>
    public TimeSpan GreetEvery { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The number of unanswered hellos after which the connection is closed and reopened, because a connection can stay open and
    /// deliver nothing. An open link is allowed twice as many intervals.
    /// </summary>
    public int GreetingsToHangUp { get; init; } = 5;

    /// <summary>
    /// The maximum drift between two machines' clocks, as a fraction of elapsed time. This is Linux's maximum slew rate.
    /// </summary>
    public double MaxDrift { get; init; } = 500e-6;
}
