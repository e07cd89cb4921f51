using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

public sealed class ObjectSimulationSpec
{
    /// <summary>With this seed, a node leaves while one of its batches is reading.</summary>
    private const int FirstSeed = 3;

    private static readonly BucketKey Hash = new(ObjectClients.Bucket, Key.Of("h"));

    private static readonly string[] Basic = ["objects-outage"];

    public static TheoryData<string> Scenarios => [.. Basic];

    public static TheoryData<string> OtherScenarios => [.. ObjectScenarios.All.Select(scenario => scenario.Name).Except(Basic)];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Whatever_fails_no_member_is_lost_doubled_or_brought_back_and_the_primaries_agree(string name)
    {
        var result = ClusterSimulation.Run(Scenario.Named(name)!, FirstSeed);
        Assert.True(
            result.Violations.Count == 0,
            $"{string.Join('\n', result.Violations)}\n./kv sim --seed {FirstSeed} --scenario {name}");
    }

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(OtherScenarios))]
    public void No_other_fault_shows_a_violation(string name) =>
        Whatever_fails_no_member_is_lost_doubled_or_brought_back_and_the_primaries_agree(name);

    [Fact]
    [Trait("Run", "Long")]
    public void No_further_seed_shows_a_violation() => SimulatorProcess.CheckFreshSeeds(ObjectScenarios.All, count: 24);

    [Fact]
    [Trait("Run", "Release")]
    public void The_same_seed_replays_the_same_run()
    {
        var first = Trace();
        var second = Trace();
        var same = first.AsSpan().CommonPrefixLength(second);
        Assert.True(first.SequenceEqual(second), $"The runs diverge:\n{Around(first)}\n\n{Around(second)}");

        string Around(string[] lines) => string.Join('\n', lines.Skip(same - 5).Take(10));

        static string[] Trace()
        {
            using var trace = new StringWriter();
            ClusterSimulation.Run(Scenario.Named("objects-restart")!, 7, trace);
            return trace.ToString().Split('\n');
        }
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("NoReading", "objects-restart", "lost member")]
    [InlineData("RepeatRuns", "objects-lines", "doubled member")]
    public void A_planted_bug_is_caught(string bug, string scenario, string violation)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(1, 100), seed =>
            ClusterSimulation.Run(Scenario.Named(scenario)!, (ulong)seed, hasPlantedBug: true)
                .Violations.Any(found => found.StartsWith(violation, StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Run", "Release")]
    public void A_thousand_changes_to_one_hash_on_each_side_of_a_network_partition_are_all_there_when_it_has_healed() =>
        WithHash(async (world, cluster, primaries) =>
    {
        cluster.Split([primaries[0], Enumerable.Range(0, cluster.Count).Except(primaries).First()]);
        await world.Delay(TimeSpan.FromSeconds(15));
        var expected = Enumerable.Range(0, 1000).ToDictionary(i => $"f{i}", _ => "old");
        for (var side = 0; side < 2; side++)
        {
            var client = new CommandSession(world, cluster, 10 + (ulong)side) { Node = primaries[side] };
            for (var i = 0; i < 1000; i++)
            {
                var field = (i % 4) switch { 0 => $"f{i}", 1 => $"f{i + side}", _ => $"side{side}-{i}" };
                Assert.Equal(
                    RequestResult.Done,
                    (await client.Send(Hash, i % 4 == 1 ? ["HDEL", "h", field] : new[] { "HSET", "h", field, $"{side}" }))
                        .Result);
                if (i % 4 == 1) expected.Remove(field);
                else expected[field] = $"{side}";
            }
        }
        Assert.StartsWith("cells differ", Assert.Single(StoredObjects.Look(cluster)), StringComparison.Ordinal);
        cluster.HealAll();
        Assert.Empty(await StoredObjects.Check(world, cluster));
        Assert.Equal(expected, await Read(world, cluster));
    }, Redis.Sides.Unprotected);

    [Fact]
    public void Both_sides_of_a_network_partition_add_to_a_stream_and_its_group_delivers_every_entry_once() =>
        WithHash(async (world, cluster, primaries) =>
    {
        // The tag gives the stream the primaries of the hash. With a fixed time, only sequence numbers keep IDs apart.
        var key = Hash with { Key = Key.Of("{h}s") };
        var sides = Enumerable.Range(0, 2)
            .Select(side => new CommandSession(world, cluster, 10 + (ulong)side) { Node = primaries[side] }).ToArray();
        await sides[0].Send(key, ["XGROUP", "CREATE", "{h}s", "g", "0", "MKSTREAM"]);
        await world.Delay(TimeSpan.FromSeconds(2));
        cluster.Split([primaries[0], Enumerable.Range(0, cluster.Count).Except(primaries).First()]);
        await world.Delay(TimeSpan.FromSeconds(15));
        var ids = new List<string>();
        for (var i = 0; i < 80; i++) ids.AddRange(await Ask(i % 2, "XADD {h}s 5-* f v"));
        var delivered = await Deliver();
        Assert.Equal(40, delivered.Length);
        cluster.HealAll();
        Assert.Empty(await StoredObjects.Check(world, cluster));
        Assert.Equal(["80"], await Ask(1, "XLEN {h}s"));
        Assert.Equal(ids.Order(StringComparer.Ordinal), delivered.Concat(await Deliver()).Order(StringComparer.Ordinal));

        async Task<string[]> Ask(int side, string command) =>
            CommandSession.TextsOf((await sides[side].Send(key, [command.Split(' ')])).Answers![0]);

        async Task<string[]> Deliver() =>
            [.. (await Ask(0, "XREADGROUP GROUP g c STREAMS {h}s >")).Skip(1).Chunk(3).Select(entry => entry[0])];
    }, Redis.Sides.Unprotected);

    [Fact]
    public void A_damaged_page_heals_when_a_command_needs_it() => WithHash(async (world, cluster, primaries) =>
    {
        var leader = cluster.Node(primaries[0])!;
        leader.Disk.Store.Put(StoredObjects.PagesOf(leader)[3], "no page"u8);
        Assert.StartsWith("lost page", Assert.Single(StoredObjects.Look(cluster)), StringComparison.Ordinal);
        Assert.Equal(1000, (await Read(world, cluster)).Count);
        Assert.Empty(await Convergence.Check(world, cluster, [Hash]));
        Assert.Empty(StoredObjects.Look(cluster));
    });

    [Fact]
    public void A_replica_that_recently_lacked_a_key_serves_its_current_cells() =>
        WithHash(async (world, cluster, primaries) =>
    {
        var key = Hash with { Key = Key.Of("later") };
        var session = new CommandSession(world, cluster, 3);
        var preferenceList = cluster.Ring(0)!.PreferenceList(key, 3);
        var holder = cluster.Replicas(
            Enumerable.Range(0, cluster.Count).Single(node => cluster.Node(node)!.Settings.Id == preferenceList.Primaries[0]));
        var question = new ReplicaProtocol.AskCells(preferenceList.Partition, key, Hash: 0, []);
        Assert.True((await holder.Ask<ReplicaProtocol.CellsReply>(question)).State.IsEmpty);
        await session.Send(key, ["HSET", "later", "f", "v"]);
        Assert.False((await holder.Ask<ReplicaProtocol.CellsReply>(question)).State.IsEmpty);
    });

    [Fact]
    public void A_field_is_removed_while_all_disks_are_full() => WithHash(async (world, cluster, primaries) =>
    {
        var session = new CommandSession(world, cluster, 3) { Node = primaries[0] };
        foreach (var node in Enumerable.Range(0, cluster.Count)) cluster.ReportFullDisk(node);
        Assert.Equal(RequestResult.Done, (await session.Send(Hash, ["HDEL", "h", "f1"])).Result);
        Assert.Equal(RequestResult.NotDone, (await session.Send(Hash, ["HSET", "h", "f1", "new"])).Result);
    });

    [Fact]
    public void A_page_that_no_record_references_is_detected() => WithHash((_, cluster, _) =>
    {
        cluster.Node(0)!.Disk.Store.Put(DataKeys.Page(cluster.Ring(0)!.PartitionOf(Hash), Hash, page: 999), []);
        Assert.StartsWith("pages left", Assert.Single(StoredObjects.Look(cluster)), StringComparison.Ordinal);
        return Task.CompletedTask;
    });

    /// <summary>
    /// Runs a test on five nodes with synchronized clocks and a hash of 1,000 fields. The test receives the hash's primaries,
    /// leader first.
    /// </summary>
    private static void WithHash(Func<World, SimulatedCluster, int[], Task> test, string settings = "")
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 5, settings, Scenario.Named("objects-away")!.Buckets);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(10));
            string[] fill = ["HSET", "h", .. Enumerable.Range(0, 1000).SelectMany(i => new[] { $"f{i}", "old" })];
            Assert.Equal(RequestResult.Done, (await new CommandSession(world, cluster, 1).Send(Hash, fill)).Result);
            await world.Delay(TimeSpan.FromSeconds(2));
            var nodes = Enumerable.Range(0, cluster.Count).ToDictionary(node => cluster.Node(node)!.Settings.Id);
            await test(world, cluster, [.. cluster.Ring(0)!.PreferenceList(Hash, 3).Primaries.Select(primary => nodes[primary])]);
        });
    }

    private static async Task<Dictionary<string, string>> Read(World world, SimulatedCluster cluster)
    {
        var (_, answers) = await new CommandSession(world, cluster, 2).Send(Hash, [["HGETALL", "h"]]);
        return CommandSession.TextsOf(answers![0]).Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
    }
}
