namespace KvStore.Core.Clocks;

/// <summary>The result of comparing a node's wall clock with those of the reachable nodes.</summary>
internal enum ClockState
{
    /// <summary>It is close to their median, or there is no other clock.</summary>
    Ok = 0,

    /// <summary>It is far from the median of at least three clocks. The node uses the median.</summary>
    Corrected = 1,

    /// <summary>It is far from the only other clock. Either could be wrong, so the node uses its own.</summary>
    Disputed = 2,
}
