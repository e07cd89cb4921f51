namespace KvStore.Core.Clocks;

/// <summary>
/// A reading of a remote wall clock, expressed as bounds on its offset from the local monotonic clock, in milliseconds. A jump of
/// the local wall clock does not affect it, and a slow round trip makes it less precise but never wrong.
/// </summary>
/// <param name="Low">The lower bound of the remote wall clock minus the local monotonic clock.</param>
/// <param name="High">The upper bound.</param>
/// <param name="At">The local monotonic time at which the bounds held.</param>
internal readonly record struct RemoteClockReading(long Low, long High, long At)
{
    /// <summary>Clocks are read in whole milliseconds on both sides.</summary>
    private const long Rounding = 2;

    /// <summary>Two clocks drift apart by at most one millisecond per this many milliseconds.</summary>
    private const long DriftEvery = 1000;

    /// <summary>
    /// Returns the reading of a clock that showed <paramref name="wall"/> at some time between request and reply.
    /// </summary>
    public static RemoteClockReading Of(long wall, long askedAt, long answeredAt) =>
        new(wall - answeredAt - Rounding, wall - askedAt + Rounding, answeredAt);

    /// <summary>Returns this reading at a later time, widened by the possible drift.</summary>
    public RemoteClockReading AsOf(long now)
    {
        var drift = (Math.Max(0, now - At) + DriftEvery - 1) / DriftEvery;
        return new RemoteClockReading(Low - drift, High + drift, now);
    }

    /// <summary>Intersects two readings. If they are disjoint, the remote clock was set, and the newer reading wins.</summary>
    public RemoteClockReading Refine(RemoteClockReading newer)
    {
        var older = AsOf(newer.At);
        var low = Math.Max(older.Low, newer.Low);
        var high = Math.Min(older.High, newer.High);
        return low <= high ? new RemoteClockReading(low, high, newer.At) : newer;
    }

    /// <summary>
    /// Returns the minimum lead of the local wall clock over this one: negative if behind, 0 if they may be equal.
    /// </summary>
    public long OffsetOf(long wall, long now) => wall - now - Math.Clamp(wall - now, Low, High);
}
