using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Overload;

/// <summary>The time that a node's requests may spend between sites, even in an idle cluster.</summary>
internal static class Transit
{
    /// <summary>A command may wait for the previous batch, read, and write.</summary>
    private const int Rounds = 3;

    /// <summary>
    /// Returns one round trip to the leaders' site, plus the leader's rounds with its nearest site or, if that takes longer, one
    /// round with all sites, as W=N needs. Only the links to healthy nodes count.
    /// </summary>
    public static TimeSpan Of(Ring ring, Distances distances, Func<NodeId, bool> isHealthy)
    {
        if (distances.IsEmpty) return TimeSpan.Zero;
        var firstRank = int.MaxValue;
        var toLeaders = 0L;
        var nearest = long.MaxValue;
        var farthest = 0L;
        foreach (var member in ring.Members)
        {
            if (!isHealthy(member.Id) || (distances.Links.TryGetValue(member.Id, out var link) && !link.IsKnown)) continue;
            var rank = ring.Sites.IndexOf(ring.SiteOf(member.Id));
            var time = distances.AllowanceFor(member.Id).Ticks;
            if (rank < firstRank)
            {
                firstRank = rank;
                toLeaders = time;
            }
            if (time > 0)
            {
                nearest = Math.Min(nearest, time);
                farthest = Math.Max(farthest, time);
            }
        }
        // The nearest site of a remote leader is at most as far from it as this one.
        return farthest == 0 ? default : new TimeSpan(toLeaders + Math.Max(Rounds * Math.Max(nearest, toLeaders), farthest));
    }
}
