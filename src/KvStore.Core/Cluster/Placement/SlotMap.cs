using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Maps each slot of one bucket to the node that Redis Cluster clients should contact: the partition's first candidate
/// that serves such clients and is not slow, or else the first node in the preference list that serves them.
/// <para>A slow node keeps one of its slots, because clients ignore a node without slots. They would skip it when they list keys,
/// and ioredis would close its connection and resend commands that may already have run.</para>
/// <para>Immutable and thread-safe.</para>
/// <para>Invariants: (1) every slot has a node; (2) nodes that agree on the ring and on the serving and slow nodes have
/// the same map; (3) the shares do not depend on the slow nodes, and a node with a share has a slot.</para>
/// </summary>
internal sealed class SlotMap
{
    /// <summary>Each partition's node if no node is slow.</summary>
    private readonly ImmutableArray<NodeId> _usual;

    private readonly ImmutableArray<NodeId> _leaders;

    /// <summary>The first slot of each slow node's share.</summary>
    private readonly ImmutableArray<int> _keptSlots;

    /// <param name="ring">The current ring.</param>
    /// <param name="bucket">The bucket. If it is placed by key, slots only balance the clients' load.</param>
    /// <param name="serving">The reachable nodes that serve cluster clients; at least one.</param>
    /// <param name="slow">The nodes that are slow.</param>
    public SlotMap(Ring ring, BucketName bucket, IReadOnlySet<NodeId> serving, IReadOnlyCollection<NodeId> slow)
    {
        PartitionId? only = ring.Buckets.Find(bucket)?.Placement == KeyPlacement.Together
            ? ring.PartitionOf(HashSlot.StartOf(HashSlot.Of(bucket)))
            : null;
        var lastResort = serving.Min();
        _usual = LeadersAvoiding([]);
        _leaders = LeadersAvoiding(slow);
        _keptSlots = [.. slow.Where(_usual.Contains).Select(node => _usual.IndexOf(node) * SlotsOfPartition)];

        ImmutableArray<NodeId> LeadersAvoiding(IReadOnlyCollection<NodeId> avoided) =>
        [
            .. ring.Partitions.Select(partition => ring.PreferenceList(only ?? partition, ring.Replicas))
                .Select(list => list.Candidates.OrderBy(avoided.Contains).Concat(list.Fallbacks)
                    .FirstOrDefault(serving.Contains, lastResort)),
        ];
    }

    private int SlotsOfPartition => HashSlot.Count / _usual.Length;

    public NodeId LeaderOf(int slot) => _keptSlots.Contains(slot) ? UsualLeaderOf(slot) : _leaders[slot / SlotsOfPartition];

    /// <summary>Returns the node that has a slot while no node is slow.</summary>
    public NodeId UsualLeaderOf(int slot) => _usual[slot / SlotsOfPartition];

    /// <summary>
    /// The partitions whose keys a node lists. Clients ask every node, and must get each key once, even if the nodes disagree on
    /// which of them are slow.
    /// </summary>
    public IReadOnlySet<PartitionId> ShareOf(NodeId node) =>
        Enumerable.Range(0, _usual.Length).Where(index => _usual[index] == node).Select(index => new PartitionId(index))
            .ToHashSet();

    /// <summary>Returns all slots in order, merging adjacent slots that have the same leader.</summary>
    public IEnumerable<(int First, int Last, NodeId Leader)> Ranges()
    {
        for (int first = 0, next = 1; next <= HashSlot.Count; next++)
        {
            if (next < HashSlot.Count && LeaderOf(next) == LeaderOf(first))
                continue;
            yield return (first, next - 1, LeaderOf(first));
            first = next;
        }
    }
}
