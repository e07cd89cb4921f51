using KvStore.Core.Causality;

namespace KvStore.Core.Clocks;

/// <summary>The time of an event, as the driver read it.</summary>
/// <param name="Now">The node's monotonic clock.</param>
/// <param name="WallMilliseconds">Milliseconds since 1970 (UTC), for expiry and timestamps only.</param>
internal readonly record struct ReplicaTime(TimeSpan Now, long WallMilliseconds)
{
    /// <summary>The time that the clocks of the partition's other primaries have reached.</summary>
    public MajorityTime Majority { get; init; }

    /// <summary>A write treats a value as expired by this time.</summary>
    public long ExpiryTime => Majority.ExpiryTime(WallMilliseconds);

    /// <inheritdoc cref="MajorityTime.RecordTime"/>
    public long RecordTime => Majority.RecordTime(WallMilliseconds);

    /// <summary>
    /// The time in which stored work is scheduled, and found due. One fast clock cannot advance it. Work that such a clock has
    /// scheduled for now would otherwise wait for hours, once the clock is corrected. Never 0, which means "not scheduled".
    /// </summary>
    public long ScheduleTime => Math.Max(1, ExpiryTime);

    /// <summary>Whether a write to this state has to wait for the other primaries' clocks.</summary>
    public bool IsExpiryUncertain(SiblingSet state)
    {
        foreach (var sibling in state.Siblings)
        {
            if (Majority.IsExpiryUncertain(sibling.ExpiresAt, WallMilliseconds)) return true;
        }
        return Majority.IsExpiryUncertain(state.Cells);
    }
}
