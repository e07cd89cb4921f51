namespace KvStore.Core.Health;

/// <summary>
/// Estimates a <see cref="LinkDistance"/> from the round trips of probes. It uses their minimum and median, so that neither a
/// queue nor the pauses of a sick node count as distance. Not thread-safe.
/// </summary>
internal sealed class DistanceMeter
{
    /// <summary>A longer route is accepted as the distance after one to two of these periods.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private const int Samples = 32;

    private readonly RecentMinimum _shortest = new(Period);
    private readonly long[] _recent = new long[Samples];
    private long _count;

    public LinkDistance Value { get; private set; }

    /// <summary>The time by which the longest recent round trip exceeds the shortest.</summary>
    public TimeSpan Spread { get; private set; }

    public void Add(TimeSpan roundTrip, TimeSpan now)
    {
        _shortest.Add(roundTrip, now);
        _recent[_count++ % Samples] = roundTrip.Ticks;
        Span<long> sorted = stackalloc long[(int)Math.Min(_count, Samples)];
        _recent.AsSpan(0, sorted.Length).CopyTo(sorted);
        sorted.Sort();
        var shortest = _shortest.Value.Ticks;
        var median = sorted[(sorted.Length - 1) / 2];
        Spread = new TimeSpan(sorted[^1] - shortest);
        Value = new LinkDistance(
            new TimeSpan(Math.Clamp(shortest, 1, LinkDistance.MaxRoundTrip.Ticks)),
            new TimeSpan(Math.Clamp(2 * (median - shortest), 0, LinkDistance.MaxJitter.Ticks)));
    }
}
