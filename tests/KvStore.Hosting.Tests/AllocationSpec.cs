using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using KvStore.Persistence;
using KvStore.Persistence.Storage;

namespace KvStore.Hosting.Tests;

/// <summary>Calls the allocation strategy as a shard coordinator does. Each host's guardian stands for its region.</summary>
[Collection(nameof(SharedHosts))]
public sealed class AllocationSpec(SharedHosts shared)
{
    private static readonly ImmutableList<string> Shards = [.. Enumerable.Range(0, 8).Select(shard => $"{shard}")];

    [Fact]
    public async Task No_shard_is_rebalanced_while_a_region_shuts_down()
    {
        var (strategy, regions) = await Start(shared.Group);
        var all = AllOn(regions[0], regions);
        Assert.NotEmpty(await strategy.Rebalance(all, []));

        await strategy.AllocateShard(regions[0], "9", all.Remove(regions[1]));
        Assert.Empty(await strategy.Rebalance(all, []));
        Assert.NotEmpty(await strategy.Rebalance(all.Remove(regions[1]), []));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task During_a_rolling_update_shards_start_on_the_newest_version_and_are_not_rebalanced()
    {
        await using var group = new HostGroup(2);
        group.Application = (akka, host) => akka.WithKvStorePersistence()
            .AddHocon($"akka.cluster.app-version = \"{(host == group[1] ? "1.10.0" : "1.9.0")}\"", HoconAddMode.Prepend);
        await group.Start();
        var (strategy, regions) = await Start(group);

        foreach (var shard in Shards)
            Assert.Equal(regions[1], await strategy.AllocateShard(regions[0], shard, AllOn(regions[1], regions)));
        foreach (var region in regions) Assert.Empty(await strategy.Rebalance(AllOn(region, regions), []));
    }

    private static ImmutableDictionary<IActorRef, IImmutableList<string>> AllOn(IActorRef host, IActorRef[] regions) =>
        regions.ToImmutableDictionary(region => region, IImmutableList<string> (region) => region.Equals(host) ? Shards : []);

    private static async Task<(IShardAllocationStrategy Strategy, IActorRef[] Regions)> Start(HostGroup group)
    {
        var system = group[0].System;
        await HangGuard.Until(
            () => Cluster.Get(system).State.Members.Count(member => member.Status == MemberStatus.Up) == group.Hosts.Count,
            "all members are up");
        await JournalStore.Of(system, KvPersistence.JournalId).Open();
        var strategy = (IActorSystemDependentAllocationStrategy)KvSharding.AllocationStrategy(system);
        strategy.Start(system);
        var regions = group.Hosts.Select(host => system.ActorSelection($"akka.tcp://shop@{host.Address}/user"));
        return (strategy, await Task.WhenAll(regions.Select(region => region.ResolveOne(HangGuard.Timeout))));
    }
}
