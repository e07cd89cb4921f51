namespace KvStore.Core.Clocks;

/// <summary>
/// What another wall clock shows, as bounds on its distance from the local monotonic clock, in milliseconds. So a jump of the local wall clock does not move
/// it, and a slow round trip makes it less precise but never wrong.
/// </summary>
/// <param name="Low">The least that the other wall clock minus the local monotonic clock can be.</param>
/// <param name="High">The most that it can be.</param>
/// <param name="At">The local monotonic clock when this held.</param>
public readonly record struct ClockReading(long Low, long High, long At)
{
    /// <summary>Clocks are read in whole milliseconds on both sides.</summary>
    private const long Rounding = 2;

    /// <summary>Two clocks drift apart by at most one millisecond in so many.</summary>
    private const long DriftEvery = 1000;

    /// <summary>The other clock showed <paramref name="wall"/> at some moment between the question and the answer.</summary>
    public static ClockReading Of(long wall, long askedAt, long answeredAt) => new(wall - answeredAt - Rounding, wall - askedAt + Rounding, answeredAt);

    /// <summary>The same reading later, widened by the possible drift.</summary>
    public ClockReading AsOf(long now)
    {
        var drift = (Math.Max(0, now - At) + DriftEvery - 1) / DriftEvery;
        return new ClockReading(Low - drift, High + drift, now);
    }

    /// <summary>What both readings allow. If they contradict each other, the clock was set, and the newer one holds.</summary>
    public ClockReading Refine(ClockReading newer)
    {
        var older = AsOf(newer.At);
        var (low, high) = (Math.Max(older.Low, newer.Low), Math.Min(older.High, newer.High));
        return low <= high ? new ClockReading(low, high, newer.At) : newer;
    }

    /// <summary>How far a local wall clock is certainly ahead of this one; negative if behind, 0 if they may be equal.</summary>
    public long OffsetOf(long wall, long now) => wall - now - Math.Clamp(wall - now, Low, High);
}
