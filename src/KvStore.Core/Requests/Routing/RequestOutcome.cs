namespace KvStore.Core.Routing;

/// <summary>
/// How one attempt of any request has ended. Each kind of request has its own reply on the wire, but a node decides on retries,
/// explanations and metrics by this alone.
/// </summary>
internal enum RequestOutcome : byte
{
    /// <summary>The reply is the request's result.</summary>
    Answered,

    /// <summary>Nothing was done, because its port must first reserve memory for it. It then sends a new request.</summary>
    NeedsMemory,

    /// <summary>Nothing was done, because of the request itself, for example a value that is too large.</summary>
    Invalid,

    /// <summary>Nothing was done, and another attempt would be refused too, until the cluster's state changes.</summary>
    Rejected,

    /// <summary>Nothing was done, because a node's ring lacks the bucket.</summary>
    NoBucket,

    /// <summary>Nothing was done, because a node has too many requests in flight.</summary>
    Busy,

    /// <summary>Nothing was done, because the leader is unreachable or has been replaced.</summary>
    Unreachable,

    /// <summary>Nothing was done, because the ring has changed.</summary>
    StaleRing,

    /// <summary>Nothing was done, because a replica is opening or closing.</summary>
    ReplicaNotReady,

    /// <summary>Nothing was done, because a replica's disk is full or behind.</summary>
    ReplicaBusy,

    /// <summary>Nothing was done, because other work kept it from running.</summary>
    Contention,

    /// <summary>Nothing was done, because too few primaries agreed.</summary>
    NoQuorum,

    /// <summary>The outcome is unknown, because the leader was lost or the ring has changed.</summary>
    Interrupted,

    /// <summary>The outcome is unknown, because too few primaries confirmed it.</summary>
    Unconfirmed,

    /// <summary>The outcome stays unknown: no reply arrived in time, or no replica remembers it.</summary>
    Lost,
}
