namespace KvStore.Core.Health;

/// <summary>The reason that a node is considered slow.</summary>
internal enum SlowReason : byte
{
    /// <summary>It is not slow.</summary>
    None = 0,

    /// <summary>It has stopped replying to probes: it is paused, or the network drops its messages.</summary>
    NoReply = 1,

    /// <summary>It often replies late: it stalls repeatedly, is overloaded, or loses packets.</summary>
    SlowReplies = 2,

    /// <summary>Its writes to disk, including syncs, are slow or hang.</summary>
    SlowWrites = 3,

    /// <summary>Its reads from disk are slow or hang.</summary>
    SlowReads = 4,

    /// <summary>Its disk is full.</summary>
    DiskFull = 5,

    /// <summary>It has damaged data that has not healed yet.</summary>
    Damaged = 6,
}
