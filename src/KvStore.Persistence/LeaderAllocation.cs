using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using KvStore.Client;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;
using KvStore.Transport;

namespace KvStore.Persistence;

/// <summary>
/// Allocates a shard to the first primary of its slice that hosts the region, which is the slice's leader while it is healthy.
/// During a rolling update it uses only the newest <c>app-version</c>, because older code may not read the new events.
/// Called by the shard coordinator.
/// </summary>
internal sealed class LeaderAllocation(JournalStore store) : IActorSystemDependentAllocationStrategy
{
    /// <summary>The maximum number of shards that move at once. Their entities pause until they have recovered.</summary>
    private const int MaxMoving = 16;

    /// <summary>Placement is only an optimization, so it does not wait long for the store.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly IShardAllocationStrategy _balanced = ShardAllocationStrategy.LeastShardAllocationStrategy(MaxMoving, 0.1);
    private readonly StoppingRegions _stopping = new();
    private Cluster _cluster = null!;

    public void Start(ActorSystem system)
    {
        _cluster = Cluster.Get(system);
        (_balanced as IActorSystemDependentAllocationStrategy)?.Start(system);
    }

    public Task<IActorRef> AllocateShard(
        IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations)
    {
        _stopping.OnAllocation(currentShardAllocations.Keys);
        var candidates = Suitable(currentShardAllocations.Keys) is { Count: > 0 } suitable
            ? currentShardAllocations.RemoveRange(currentShardAllocations.Keys.Except(suitable))
            : currentShardAllocations;
        return CallerContext.Without(async () =>
            (await Leaders(candidates.Keys))?.Invoke(shardId) ?? await _balanced.AllocateShard(requester, shardId, candidates));
    }

    public Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations,
        IImmutableSet<string> rebalanceInProgress)
    {
        _stopping.OnRebalance(currentShardAllocations.Keys);
        // A handover needs every region and proxy, so it would stall until an unreachable member is back or removed.
        var isSettled = !_stopping.Any && _cluster.State.Unreachable.IsEmpty
            && Suitable(currentShardAllocations.Keys).Count == currentShardAllocations.Count;
        return isSettled && currentShardAllocations.Values.Any(allocated => allocated.Count > 0)
            ? CallerContext.Without(() => Misplaced(currentShardAllocations, rebalanceInProgress))
            : Task.FromResult<IImmutableSet<string>>([]);
    }

    /// <summary>Of the regions whose members are reachable and not leaving, returns those with the newest version.</summary>
    private List<IActorRef> Suitable(IEnumerable<IActorRef> regions)
    {
        var state = _cluster.State;
        var byVersion =
            from region in regions
            join member in state.Members on AddressOf(region) equals member.Address
            where member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up
            where !state.Unreachable.Contains(member)
            group region by member.AppVersion;
        return byVersion.MaxBy(version => version.Key)?.ToList() ?? [];
    }

    private async Task<IImmutableSet<string>> Misplaced(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations,
        IImmutableSet<string> rebalanceInProgress)
    {
        if (await Leaders(currentShardAllocations.Keys) is not { } leaderOf) return [];
        var shards = (
            from region in currentShardAllocations
            from shard in region.Value
            select (Id: shard, Region: region.Key, Leader: leaderOf(shard))).ToList();
        if (shards.TrueForAll(shard => shard.Leader is null))
            return await _balanced.Rebalance(currentShardAllocations, rebalanceInProgress);
        return shards.Where(shard => shard.Leader?.Equals(shard.Region) == false && !rebalanceInProgress.Contains(shard.Id))
            .Select(shard => shard.Id).Order(StringComparer.Ordinal).Take(MaxMoving - rebalanceInProgress.Count)
            .ToImmutableHashSet();
    }

    /// <summary>Returns the function from a shard to its region, or null if the store does not answer.</summary>
    private async Task<Func<string, IActorRef?>?> Leaders(IEnumerable<IActorRef> regions)
    {
        try
        {
            var journal = await store.Open().WaitAsync(Patience, store.Client.Timers);
            var ring = await store.Client.RequireRing(isFresh: false, CancellationToken.None);
            var byAddress = regions.ToLookup(region => $"{AddressOf(region).Host}:{AddressOf(region).Port}");
            return shard => int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && number < JournalLayout.Shards
                    ? ring.PreferenceList(journal.Slice(number % journal.Layout.Slices), ring.Replicas).ServingCandidates
                        .SelectMany(node => byAddress[ring.Member(node)!.Address]).FirstOrDefault()
                    : null;
        }
        catch (Exception problem) when (problem is KvException or TimeoutException)
        {
            return null;
        }
    }

    private Address AddressOf(IActorRef region) => region.Path.Address.HasLocalScope ? _cluster.SelfAddress : region.Path.Address;
}
