using KvStore.Core.Links;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Limits the fetches of all logs of a node, and so the memory of their replies. More may be in flight to another site, whose
/// nodes then send smaller replies (<see cref="ServedFetches"/>). Thread-safe.
/// </summary>
internal sealed class FetchBudget(int limit)
{
    private const int MaxScale = 4;

    /// <summary>The cost of a fetch within a site. Every scale divides it.</summary>
    private const int FullCost = 12;

    private int _taken;

    /// <summary>Returns the number of fetches at this distance that cost as much as one within a site.</summary>
    public static int ScaleOf(TimeSpan roundTrip) => LinkWindow.Scale(roundTrip, milliseconds: 10, MaxScale);

    /// <summary>Outputs the cost to release later, which is 0 if there is no room.</summary>
    public bool TryTake(TimeSpan roundTrip, out int cost)
    {
        cost = FullCost / ScaleOf(roundTrip);
        // Any room admits a fetch, so that cheap ones cannot starve the others.
        if (Interlocked.Add(ref _taken, cost) - cost < limit * FullCost) return true;
        Release(cost);
        cost = 0;
        return false;
    }

    public void Release(int cost) => Invariant.Check(Interlocked.Add(ref _taken, -cost) >= 0);
}
