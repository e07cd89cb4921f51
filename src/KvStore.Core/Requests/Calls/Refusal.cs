namespace KvStore.Core.Calls;

/// <summary>
/// The reason that a replica refused a request. The request has changed nothing, unless the reason is <see cref="Unreachable"/>,
/// <see cref="HandedOff"/> or <see cref="OutcomeUnknown"/>.
/// </summary>
internal enum Refusal : byte
{
    /// <summary>It was not refused.</summary>
    None = 0,

    /// <summary>The message carries an older ring epoch than this partition's fence; the answer carries the newer one.</summary>
    StaleEpoch = 1,

    /// <summary>
    /// A temporary condition, such as no durable lease of dot counters, an unknown ring epoch or unread peer clocks; retry.
    /// </summary>
    NotReady = 2,

    /// <summary>Too many calls are in flight; retry.</summary>
    Busy = 3,

    /// <summary>The write would leave more siblings than are allowed. Read, merge and write with the context.</summary>
    TooManySiblings = 4,

    /// <summary>The key's siblings together would be too large.</summary>
    TooLarge = 5,

    /// <summary>The causal context covers events that never happened: it comes from another history of this data.</summary>
    ContextFromFuture = 6,

    /// <summary>The key's record is unreadable; it is repaired from other replicas.</summary>
    Unreadable = 7,

    /// <summary>The node could not be reached, or the connection broke before an answer.</summary>
    Unreachable = 8,

    /// <summary>Storage failed with the write in flight, or a leader discarded a write that another primary may have.</summary>
    OutcomeUnknown = 9,

    /// <summary>The request waited too long, and nothing was done.</summary>
    Expired = 10,

    /// <summary>
    /// This node already applied the request as a fallback and handed its copy off. A primary knows the outcome.
    /// </summary>
    HandedOff = 11,

    /// <summary>The key holds a hash, list, set or sorted set, and the write may replace only a string.</summary>
    WrongType = 12,

    /// <summary>The replica has promised a higher term than the message's. Never sent to a client.</summary>
    StaleTerm = 13,

    /// <summary>A transaction has reserved the key. Never sent to a client: the coordinator waits for the release.</summary>
    Reserved = 14,

    /// <summary>
    /// The replica cannot confirm that a write without a quorum read ran on current states. Never sent to a client.
    /// </summary>
    ConditionFailed = 15,
}
