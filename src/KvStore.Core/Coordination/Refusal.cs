namespace KvStore.Core.Coordination;

/// <summary>The reason that a replica refused a request. The refused message changed nothing.</summary>
internal enum Refusal : byte
{
    /// <summary>It was not refused.</summary>
    None = 0,

    /// <summary>The message carries an older ring epoch than this partition's fence; the answer carries the newer one.</summary>
    StaleEpoch = 1,

    /// <summary>
    /// The replica has no durable counter lease yet, or has yet to learn of the message's ring epoch; soon it will.
    /// </summary>
    NotReady = 2,

    /// <summary>Too many calls are in flight; retry.</summary>
    Busy = 3,

    /// <summary>The write would leave more siblings than are allowed. Read, merge and write with the context.</summary>
    TooManySiblings = 4,

    /// <summary>The object with all its siblings would be too large.</summary>
    TooLarge = 5,

    /// <summary>The causal context covers events that never happened: it comes from another history of this data.</summary>
    ContextFromFuture = 6,

    /// <summary>The key's record is unreadable; it is repaired from other replicas.</summary>
    Unreadable = 7,

    /// <summary>The node could not be reached, or the connection broke before an answer.</summary>
    Unreachable = 8,

    /// <summary>Storage failed with the write in flight, so the write may or may not survive the restart.</summary>
    StorageLost = 9,

    /// <summary>The message's deadline had passed before anything was done.</summary>
    Expired = 10,

    /// <summary>
    /// This node already applied the request as a fallback and handed its copy off. A primary knows the outcome.
    /// </summary>
    HandedOn = 11,

    /// <summary>The key holds an object with cells, and the write is one that replaces strings only.</summary>
    WrongType = 12,
}
