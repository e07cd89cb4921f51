using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Node;
using KvStore.Node.Maintenance;
using KvStore.Persistence.Query;
using KvStore.Persistence.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests what an application gets from the nodes in its own cluster.</summary>
[Collection(nameof(SharedHosts))]
public sealed class ApplicationSpec(SharedHosts shared)
{
    private readonly HostGroup _group = shared.Group;

    [Fact]
    public async Task Three_hosts_with_seed_nodes_form_one_store_without_node_ids()
    {
        var nodes = await Task.WhenAll(_group.Hosts.Select(host => host.Node()));
        Assert.Single(nodes.DistinctBy(node => node.Ring.Cluster));
        Assert.Equal(_group.Seeds.Order(), nodes[0].Ring.Members.Select(member => member.Address).Order());
        Assert.Equal("east", nodes[1].Ring.Member(nodes[0].Settings.Id)!.Rack);
    }

    [Fact]
    public async Task The_injected_client_is_that_of_the_node_and_reads_what_another_host_wrote()
    {
        Assert.Same(Kv.Get(_group[0].System).Client, _group[0].Client);
        Assert.Same(_group[0].Client, _group[0].Services.GetRequiredService<KvClient>());
        await _group[0].Client.Bucket<string>().SetAsync("fruit", "apple");
        Assert.Equal("apple", await _group[2].Client.Bucket<string>().GetAsync("fruit"));
    }

    [Theory]
    [InlineData("kvstore-node")]
    [InlineData("kvstore-client")]
    [InlineData("kvstore-journal")]
    [InlineData("audit-journal")]
    [InlineData("kvstore-region-counter")]
    public async Task Each_health_check_becomes_healthy_and_counts_for_readiness(string check)
    {
        await _group[1].UntilHealth(check, HealthStatus.Healthy);
        Assert.Contains("ready", (await _group[1].Health(check)).Tags);
    }

    [Fact]
    public async Task Entities_run_on_their_leaders_and_their_events_pass_the_adapters_into_the_chosen_bucket()
    {
        await Counter.UntilOnLeaders(_group[0]);
        var states = await Counter.AskAll(_group[1], Counter.Add);
        Assert.Equal(await Counter.Leaders(_group[1]), states.Select(state => state.Host));
        Assert.Equal(3, states.DistinctBy(state => state.Host).Count());

        var system = _group[2].System;
        var tagged = PersistenceQuery.Get(system).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier)
            .EventsByTag("counted", Offset.NoOffset()).Where(one => Counter.Add.Equals(one.Event)).Take(Counter.Ids.Count)
            .RunWith(Sink.Seq<EventEnvelope>(), system.Materializer());
        Assert.Equal(
            Counter.Ids.Select(Counter.PersistenceIdOf).Order(),
            (await tagged.WaitAsync(HangGuard.Timeout)).Select(one => one.PersistenceId).Order());
        Assert.Contains((await _group[1].Node()).Ring.Buckets.Definitions, bucket => bucket.Name.Value == "events");
    }

    [Fact]
    public async Task A_second_journal_has_its_own_events_snapshots_adapters_and_queries()
    {
        var audit = SharedHosts.Audit;
        var system = _group[1].System;
        await _group[0].AskDiary("ordered");
        foreach (var command in (string[])["checked", Diary.Snapshot, "signed"]) await _group[0].AskDiary(command, audit);

        Assert.Equal("ordered", await _group[1].AskDiary(Diary.Read));
        Assert.Equal("[checked] signed", await _group[1].AskDiary(Diary.Read, audit));
        Assert.Equal(["audited checked", "audited signed"], await EventsIn(audit.QueryPluginId));
        Assert.Equal(["counted ordered"], await EventsIn(KvReadJournal.Identifier));
        Assert.Contains((await _group[1].Node()).Ring.Buckets.Definitions, bucket => bucket.Name.Value == "journal-audit");

        async Task<IEnumerable<string>> EventsIn(string plugin) => await system.ReadJournalFor<KvReadJournal>(plugin)
            .CurrentEventsByPersistenceId("diary", 0, 9).Select(one => $"{one.Tags.Single()} {one.Event}")
            .RunWith(Sink.Seq<string>(), system).WaitAsync(HangGuard.Timeout);
    }

    [Fact]
    public async Task A_region_follows_the_slices_of_the_journal_that_it_names()
    {
        var region = ClusterSharding.Get(_group[0].System).ShardRegion("audited");
        await HangGuard.Until(
            async () => (await region.Ask<CurrentRegions>(GetCurrentRegions.Instance, HangGuard.Timeout)).Regions.Count == 3,
            "all regions have registered");
        foreach (var host in _group.Hosts) await JournalStore.Of(host.System, SharedHosts.Audit.JournalPluginId).Open();
        var states = await Task.WhenAll(Counter.Ids.Take(16)
            .Select(id => region.Ask<CounterState>(new ShardingEnvelope(id, Counter.Read), HangGuard.Timeout)));
        Assert.Single(states.DistinctBy(state => state.Host));
    }

    [Fact]
    public async Task The_partition_timers_of_the_nodes_keep_their_state_out_of_the_journal()
    {
        var system = _group[0].System;
        await HangGuard.Until(
            async () => (await ClusterSharding.Get(system).ShardRegion(PartitionSharding.TypeName)
                .Ask<CurrentShardRegionState>(GetShardRegionState.Instance, HangGuard.Timeout)).Shards.Count > 0,
            "a timer is allocated");
        var ids = PersistenceQuery.Get(system).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier)
            .CurrentPersistenceIds().RunWith(Sink.Seq<string>(), system.Materializer());
        Assert.DoesNotContain(
            await ids.WaitAsync(HangGuard.Timeout), id => id.Contains(PartitionSharding.TypeName, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_singleton_starts_on_one_host_which_holds_its_lease()
    {
        await HangGuard.Until(() => Task.FromResult(!shared.Singletons.IsEmpty), "the singleton starts");
        Assert.Single(shared.Singletons);
        var client = _group[1].Client;
        var lease = Assert.Single(await client.Bucket<string>("our-leases").ListKeysAsync().ToListAsync());
        Assert.Null(await client.TryAcquireLockAsync(lease, options: new LockOptions { Bucket = "our-leases" }));
    }
}
