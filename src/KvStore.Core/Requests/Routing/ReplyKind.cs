namespace KvStore.Core.Routing;

/// <summary>What a coordinator's reply says about one attempt of a request.</summary>
internal enum ReplyKind : byte
{
    /// <summary>The reply is the request's result.</summary>
    Answered,

    /// <summary>Nothing was done, and another attempt would be refused too.</summary>
    Rejected,

    /// <summary>Nothing was done, because a node's ring lacks the bucket.</summary>
    NoBucket,

    /// <summary>Nothing was done, because a node has too many requests in flight.</summary>
    Busy,

    /// <summary>Nothing was done, because the leader is unreachable or the ring has changed.</summary>
    Unavailable,

    /// <summary>Nothing was done, because too few primaries agreed.</summary>
    NoQuorum,

    /// <summary>The outcome is unknown, because the leader was lost or the ring has changed.</summary>
    Interrupted,

    /// <summary>The outcome is unknown, because too few primaries confirmed it.</summary>
    Unconfirmed,

    /// <summary>The outcome stays unknown: no reply arrived in time, or no replica remembers it.</summary>
    Lost,
}
