namespace KvStore.Core.Causality;

/// <summary>
/// The hybrid logical clock that timestamps the versions of <c>lww</c> buckets. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) every timestamp is later than all that were issued or observed before, even if the wall clock steps
/// back, unless <see cref="DiscardIfAheadOf"/> has discarded them; (2) a timestamp more than <see cref="MaxAhead"/> ahead of the
/// wall clock is never adopted, so one bad clock cannot pull the others into the future.</para>
/// <para>Based on Kulkarni, Demirbas et al., "Logical Physical Clocks" (2014).</para>
/// </summary>
internal sealed class HybridClock(HybridTimestamp floor)
{
    /// <summary>The maximum amount by which a remote timestamp may be ahead of the local wall clock.</summary>
    public static readonly TimeSpan MaxAhead = TimeSpan.FromMinutes(1);

    /// <summary>The latest timestamp issued or observed, starting at the floor.</summary>
    public HybridTimestamp Last { get; private set; } = floor;

    /// <summary>Whether a remote timestamp is too far in the future to be adopted.</summary>
    public static bool IsTooFarAhead(HybridTimestamp stamp, long wallMilliseconds) =>
        stamp.Milliseconds > wallMilliseconds + (long)MaxAhead.TotalMilliseconds;

    /// <summary>Discards the latest timestamp if it is too far ahead of a time that no right clock has passed.</summary>
    public void DiscardIfAheadOf(long milliseconds)
    {
        if (IsTooFarAhead(Last, milliseconds))
            Last = HybridTimestamp.None;
    }

    /// <summary>Stamps a new event.</summary>
    public HybridTimestamp Next(long wallMilliseconds)
    {
        var wall = HybridTimestamp.AtMilliseconds(wallMilliseconds);
        Last = wall > Last ? wall : new HybridTimestamp(Last.Value + 1);
        return Last;
    }

    /// <summary>Adopts a remote timestamp, so that the next one issued is later; false if it is too far ahead.</summary>
    public bool Observe(HybridTimestamp stamp, long wallMilliseconds)
    {
        if (IsTooFarAhead(stamp, wallMilliseconds))
            return false;
        if (stamp > Last)
            Last = stamp;
        return true;
    }
}
