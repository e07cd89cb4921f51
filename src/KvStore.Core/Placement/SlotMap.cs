using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Maps each slot of one bucket to the node that Redis Cluster clients should contact: the partition's first primary
/// that serves such clients and is not slow, or else the first node in the preference list that serves them.
/// <para>Immutable and thread-safe.</para>
/// <para>Invariants: (1) every slot has a node; (2) nodes that agree on the ring and on the serving and slow nodes have
/// the same map.</para>
/// </summary>
internal sealed class SlotMap
{
    private readonly ImmutableArray<NodeId> _leaders;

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
        _leaders =
        [
            .. ring.Partitions.Select(partition => ring.PreferenceList(only ?? partition, ring.Replicas))
                .Select(list => list.WriteTargets.OrderBy(slow.Contains).Concat(list.Fallbacks)
                    .FirstOrDefault(serving.Contains, lastResort)),
        ];
    }

    private int SlotsOfPartition => HashSlot.Count / _leaders.Length;

    public NodeId LeaderOf(int slot) => _leaders[slot / SlotsOfPartition];

    /// <summary>The partitions whose keys a node lists. Clients ask every node, and must get each key once.</summary>
    public IReadOnlySet<PartitionId> ShareOf(NodeId node) =>
        Enumerable.Range(0, _leaders.Length).Where(index => _leaders[index] == node).Select(index => new PartitionId(index))
            .ToHashSet();

    /// <summary>Returns all slots in order, merging adjacent slots that have the same leader.</summary>
    public IEnumerable<(int First, int Last, NodeId Leader)> Ranges()
    {
        for (int first = 0, next = 1; next <= _leaders.Length; next++)
        {
            if (next < _leaders.Length && _leaders[next] == _leaders[first])
                continue;
            yield return (first * SlotsOfPartition, next * SlotsOfPartition - 1, _leaders[first]);
            first = next;
        }
    }
}
