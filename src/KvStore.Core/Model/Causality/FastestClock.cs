namespace KvStore.Core.Causality;

/// <summary>
/// Estimates the fastest clock among a partition's writers from the timestamps received. A failed node may have written one more
/// version that no other node has seen. Its successor uses that node's time, because the version would otherwise hide later
/// writes when it reappears. Owned by one replica.
/// </summary>
internal sealed class FastestClock
{
    /// <summary>
    /// The lifetime of an estimate. By then the local clock has passed any accepted timestamp, so a clock that was corrected no
    /// longer has an effect.
    /// </summary>
    private static readonly TimeSpan FollowedFor = HybridClock.MaxAhead;

    private long _stamped;
    private TimeSpan _observedAt;

    /// <summary>Records an accepted timestamp from another node.</summary>
    public void Observe(HybridTimestamp stamp, TimeSpan now)
    {
        if (stamp.Milliseconds > MillisecondsAt(now) || now - _observedAt > FollowedFor / 2)
            (_stamped, _observedAt) = (stamp.Milliseconds, now);
    }

    /// <summary>Returns the estimate in milliseconds since 1970; 0 if no timestamp arrived recently.</summary>
    public long MillisecondsAt(TimeSpan now) =>
        _stamped > 0 && now - _observedAt < FollowedFor ? _stamped + (long)(now - _observedAt).TotalMilliseconds : 0;
}
