namespace KvStore.Simulator.Redis.Ordering;

/// <summary>The reason why one call must have taken effect before another.</summary>
internal enum Dependency
{
    /// <summary>Their connection sent them in this order.</summary>
    ConnectionOrder,

    /// <summary>The first had its reply before the second was sent.</summary>
    RealTime,

    /// <summary>A key has their writes in this order.</summary>
    WriteWrite,

    /// <summary>The second has read a write of the first.</summary>
    WriteRead,

    /// <summary>The first has read a key without a write of the second.</summary>
    ReadWrite,
}
