using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Transactions;

/// <summary>How a transaction across partitions commits. With neither a decider nor the sloppy commit, it cannot begin.</summary>
/// <param name="Decider">The partition whose log decides it.</param>
/// <param name="IsSloppy">Whether it commits without a log, which is atomic only in the absence of further failures.</param>
internal readonly record struct CommitRoute(PartitionId? Decider, bool IsSloppy = false);

/// <summary>Chooses how each transaction of a node commits, before its first step. One owner; not thread-safe.</summary>
/// <param name="self">This node.</param>
/// <param name="isReachable">Tests whether a node is reachable.</param>
/// <param name="isSlow">Tests whether a node is slow.</param>
internal sealed class CommitRoutes(NodeId self, Func<NodeId, bool> isReachable, Func<NodeId, bool> isSlow)
{
    /// <summary>
    /// How long a majority must be missing before fallbacks replace it. Every node misses it briefly after a power failure, and
    /// must not then take an element that a reservation on the other primaries has already moved.
    /// </summary>
    public static readonly TimeSpan FallbackAfter = TimeSpan.FromSeconds(10);

    public static readonly CommitRoute Sloppy = new(Decider: null, IsSloppy: true);

    private readonly Dictionary<PartitionId, PartitionId> _deciders = [];
    private Dictionary<NodeId, TimeSpan> _missingSince = [];
    private RingEpoch _epoch;

    public void OnAvailabilityChanged(Ring ring, TimeSpan now)
    {
        _epoch = ring.Epoch;
        _deciders.Clear();
        _missingSince = ring.Members.Select(member => member.Id).Where(node => !isReachable(node))
            .ToDictionary(node => node, node => _missingSince.GetValueOrDefault(node, now));
    }

    public CommitRoute Choose(Ring ring, BucketDefinition bucket, PartitionId[] parts, TimeSpan now)
    {
        if (ring.Epoch != _epoch) OnAvailabilityChanged(ring, now);
        var decider = DeciderFor(ring, parts[0]);
        var lacking = parts.Select(part => ring.PreferenceList(part, ring.CopiesOf(bucket)))
            .Where(list => !IsMajority(list, isReachable)).ToList();
        if (lacking.Count == 0 && decider is not null) return new CommitRoute(decider);
        // Without a log, the parts would be prepared and stay reserved.
        if (lacking.Count == 0)
            return !bucket.IsStrong && IsLasting(ring.PreferenceList(parts[0], ring.Replicas), now) ? Sloppy : default;
        // Otherwise the steps wait briefly for the majority, or fail, as other requests do.
        return !bucket.IsStrong && lacking.TrueForAll(list => IsWritable(list, ring.InForce(bucket.Quorum), now))
            ? Sloppy
            : new CommitRoute(decider ?? lacking[0].Partition);
    }

    private bool IsMajority(PreferenceList list, Func<NodeId, bool> matches) =>
        new PartitionView(list, matches, isSlow, Now: default).ReachesMajority && list.Spans(matches);

    private bool IsWritable(PreferenceList list, Quorum quorum, TimeSpan now)
    {
        var primaries = Math.Min(list.OldPrimaries.Count(isReachable), list.NewPrimaries.Count(isReachable));
        return (primaries >= quorum.W && list.Spans(isReachable))
            || (quorum.Sloppy && primaries + list.Fallbacks.Count(isReachable) >= quorum.W && IsLasting(list, now));
    }

    /// <summary>Whether a majority has been missing for <see cref="FallbackAfter"/>.</summary>
    private bool IsLasting(PreferenceList list, TimeSpan now)
    {
        foreach (var node in list.WriteTargets.Where(node => !isReachable(node))) _missingSince.TryAdd(node, now);
        return !IsMajority(list, node => isReachable(node) || now - _missingSince.GetValueOrDefault(node, now) < FallbackAfter);
    }

    /// <summary>
    /// Prefers a log with the part's primaries, so that the transaction depends on no further node. Of those it takes the first
    /// that this node leads, so that the node's decisions share a batch and need no forwarding.
    /// </summary>
    private PartitionId? DeciderFor(Ring ring, PartitionId part)
    {
        if (_deciders.TryGetValue(part, out var known) && IsMajority(ring.PreferenceList(known, ring.Replicas), isReachable))
            return known;
        var (own, best, bestRank) = (ring.PreferenceList(part, ring.Replicas), default(PartitionId?), -1);
        foreach (var log in ring.Partitions.Select(partition => ring.PreferenceList(partition, ring.Replicas)))
        {
            if (!IsMajority(log, isReachable)) continue;
            var isAlike = log.AllPrimaries.Length == own.AllPrimaries.Length && log.AllPrimaries.All(own.IsPrimary);
            var isLocal = log.ServingCandidates.FirstOrDefault(node => isReachable(node) && !isSlow(node)) == self;
            var rank = (isAlike ? 2 : 0) + (isLocal ? 1 : 0);
            if (rank > bestRank) (best, bestRank) = (log.Partition, rank);
            if (isAlike && isLocal) break;
        }

        if (best is { } chosen) _deciders[part] = chosen;
        return best;
    }
}
