using KvStore.Core.Buckets;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;

namespace KvStore.Core.Transactions;

/// <summary>
/// Chooses the log that decides each transaction of a node, before its first step. One owner; not thread-safe.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="isReachable">Tests whether a node is reachable.</param>
/// <param name="isSlow">Tests whether a node is slow.</param>
internal sealed class CommitRoutes(NodeId self, Func<NodeId, bool> isReachable, Func<NodeId, bool> isSlow)
{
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

    /// <summary>Returns the deciding partition, or null if the transaction lacks a majority and must be refused.</summary>
    public PartitionId? Choose(Ring ring, BucketDefinition bucket, PartitionId[] parts, TimeSpan now)
    {
        if (ring.Epoch != _epoch) OnAvailabilityChanged(ring, now);
        var lacking = parts.Select(part => ring.PreferenceList(part, ring.CopiesOf(bucket)))
            .Where(list => !IsMajority(list, isReachable)).ToList();
        // The other parts would keep their keys reserved until this one has failed.
        if (lacking.Exists(list => IsLasting(list, now))) return null;

        if (DeciderFor(ring, parts[0]) is { } decider) return decider;

        // The steps wait briefly for a majority that is reconnecting, as other requests do, and its log returns with it. If no
        // part waits, all would be prepared, and stay reserved for lack of a decision.
        return lacking.Count > 0 ? lacking[0].Partition : null;
    }

    private bool IsMajority(PreferenceList list, Func<NodeId, bool> matches) =>
        new PartitionView(list, matches, isSlow, Now: default).ReachesMajority && list.Spans(matches);

    /// <summary>Whether a majority has been missing for longer than a reconnect takes.</summary>
    private bool IsLasting(PreferenceList list, TimeSpan now)
    {
        foreach (var node in list.WriteTargets.Where(node => !isReachable(node))) _missingSince.TryAdd(node, now);
        return !IsMajority(list, node => isReachable(node) || MayBeReconnecting(node));

        bool MayBeReconnecting(NodeId node) => now - _missingSince.GetValueOrDefault(node, now) < PartitionRoute.ReconnectGrace;
    }

    /// <summary>
    /// Prefers a log with the part's primaries, so that the transaction depends on no further node. Of those it takes the first
    /// that this node leads, so that the node's decisions share a batch and need no forwarding.
    /// </summary>
    private PartitionId? DeciderFor(Ring ring, PartitionId part)
    {
        if (_deciders.TryGetValue(part, out var known) && IsMajority(ring.PreferenceList(known, ring.Replicas), isReachable))
            return known;
        var own = ring.PreferenceList(part, ring.Replicas);
        var best = default(PartitionId?);
        var bestRank = -1;
        foreach (var log in ring.Partitions.Select(partition => ring.PreferenceList(partition, ring.Replicas)))
        {
            if (!IsMajority(log, isReachable)) continue;
            var isAlike = log.AllPrimaries.Length == own.AllPrimaries.Length && log.AllPrimaries.All(own.IsPrimary);
            var isLocal = log.ServingCandidates.FirstOrDefault(node => isReachable(node) && !isSlow(node)) == self;
            var rank = (isAlike ? 2 : 0) + (isLocal ? 1 : 0);
            if (rank > bestRank)
            {
                best = log.Partition;
                bestRank = rank;
            }
            if (isAlike && isLocal) break;
        }

        if (best is { } chosen) _deciders[part] = chosen;
        return best;
    }
}
