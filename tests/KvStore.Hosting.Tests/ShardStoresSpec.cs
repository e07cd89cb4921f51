using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests;

/// <summary>Tests where a shard region keeps its coordinator's state and its remembered entities.</summary>
public sealed class ShardStoresSpec
{
    [Theory]
    [InlineData(null, "counter-a")]
    [InlineData(StateStoreMode.Persistence, "/system/sharding/counterCoordinator/singleton/coordinator counter-a")]
    public async Task The_coordinator_writes_to_the_journal_only_if_the_options_say_so(StateStoreMode? mode, string expected)
    {
        await using var group = await Start(new ShardOptions { StateStoreMode = mode });
        await Counter.Ask(group[0], "a", Counter.Add);

        var ids = PersistenceQuery.Get(group[0].System).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier)
            .CurrentPersistenceIds().RunWith(Sink.Seq<string>(), group[0].System.Materializer());
        Assert.Equal(expected.Split(' '), (await ids.WaitAsync(HangGuard.Timeout)).Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_remembered_entity_starts_again_after_a_restart_of_the_cluster()
    {
        await using var group = await Start(new ShardOptions { RememberEntities = true });
        await Counter.Ask(group[0], "a", Counter.Add);
        await group.Stop();
        await group.Start();

        var region = group[0].Services.GetRequiredService<ActorRegistry>().Get<Counter>();
        await HangGuard.Until(
            async () => (await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, HangGuard.Timeout))
                .Shards.Any(shard => shard.EntityIds.Contains("a")),
            "the entity runs without a message");
    }

    [Fact]
    public async Task A_region_with_a_role_allocates_shards_although_another_member_does_not_host_it()
    {
        await using var group = new HostGroup(2);
        group.Application = (akka, host) =>
        {
            if (host != group[1]) return;
            akka.AddHocon("akka.cluster.roles = [counting]", HoconAddMode.Prepend);
            Counter.AddRegion(akka.WithKvStorePersistence(), new ShardOptions { Role = "counting" });
        };
        await group.Start();
        Assert.Equal(new CounterState(1, group[1].Address), await Counter.Ask(group[1], "a", Counter.Add));
    }

    private static async Task<HostGroup> Start(ShardOptions options)
    {
        var group = new HostGroup(1) { Application = (akka, _) => Counter.AddRegion(akka.WithKvStorePersistence(), options) };
        await group.Start();
        return group;
    }
}
