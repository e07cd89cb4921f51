using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using KvStore.Core.Identity;

namespace KvStore.Node.Maintenance;

/// <summary>
/// Allocates a partition's timer to its first primary that has a region and is reachable from the shard coordinator's node. If
/// there is none, any region is used.
/// <para>Called by the shard coordinator; the functions must be thread-safe.</para>
/// </summary>
/// <param name="primariesOf">Returns a partition's primaries in order, or none if it is not in the ring.</param>
/// <param name="isReachable">Returns whether this node can reach a node.</param>
/// <param name="nodeOf">Returns the node of a region.</param>
internal sealed class PartitionAllocation(
    Func<PartitionId, IReadOnlyList<NodeId>> primariesOf, Func<NodeId, bool> isReachable, Func<IActorRef, NodeId?> nodeOf)
    : IShardAllocationStrategy
{
    /// <summary>
    /// The maximum number of timers that move at once. Moves block nothing, but each is replicated to the members.
    /// </summary>
    private const int MaxMoving = 16;

    public static string ShardOf(PartitionId partition) => partition.Value.ToString(CultureInfo.InvariantCulture);

    public Task<IActorRef> AllocateShard(IActorRef requester, string shardId,
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations)
    {
        ArgumentNullException.ThrowIfNull(currentShardAllocations);
        var fewest = currentShardAllocations.OrderBy(r => r.Value.Count).ThenBy(r => r.Key).First().Key;
        return Task.FromResult(LeaderOf(shardId, [.. currentShardAllocations.Keys]) ?? fewest);
    }

    public Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations,
        IImmutableSet<string> rebalanceInProgress)
    {
        ArgumentNullException.ThrowIfNull(currentShardAllocations);
        ArgumentNullException.ThrowIfNull(rebalanceInProgress);
        IActorRef[] regions = [.. currentShardAllocations.Keys];
        var misplaced =
            from region in currentShardAllocations
            from shard in region.Value
            where !rebalanceInProgress.Contains(shard)
            let leader = LeaderOf(shard, regions)
            where leader is not null && !leader.Equals(region.Key)
            orderby shard
            select shard;
        var room = Math.Max(0, MaxMoving - rebalanceInProgress.Count);
        return Task.FromResult<IImmutableSet<string>>(misplaced.Take(room).ToImmutableHashSet());
    }

    private IActorRef? LeaderOf(string shard, IReadOnlyCollection<IActorRef> regions)
    {
        if (!int.TryParse(shard, CultureInfo.InvariantCulture, out var number) || number is < 0 or >= PartitionId.MaxCount)
            return null;
        return primariesOf(new PartitionId(number))
            .Where(isReachable)
            .Select(primary => regions.FirstOrDefault(r => nodeOf(r) == primary))
            .FirstOrDefault(r => r is not null);
    }
}
