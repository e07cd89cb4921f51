namespace KvStore.Core.Causality;

/// <summary>
/// What the fastest clock among a partition's writers says by now, judged by the stamps that came from it. A node that dies may have made one more version,
/// which nobody has seen. Who takes over stamps by that node's time, or that version would hide the later ones when it turns up. Owned by one replica.
/// </summary>
internal sealed class FastestClock
{
    /// <summary>After this the own clock has passed whatever a believed one has stamped. So a clock that was set right misleads no longer.</summary>
    private static readonly TimeSpan FollowedFor = HybridClock.MaxAhead;

    private long _stamped;
    private TimeSpan _cameAt;

    /// <summary>Another node's stamp has come, which is believed.</summary>
    public void Observe(HybridTimestamp stamp, TimeSpan now)
    {
        if (stamp.Milliseconds > MillisecondsAt(now) || now - _cameAt > FollowedFor / 2) (_stamped, _cameAt) = (stamp.Milliseconds, now);
    }

    /// <summary>Since 1970; 0 when no stamp has come lately.</summary>
    public long MillisecondsAt(TimeSpan now) => _stamped > 0 && now - _cameAt < FollowedFor ? _stamped + (long)(now - _cameAt).TotalMilliseconds : 0;
}
