using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Tables;
using KvStore.Wire;
using Xunit.Abstractions;
using static KvStore.Simulator.CrossPartitionSession;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>Tests that whole nodes acknowledge a write only when two sites have it, and what that costs.</summary>
[Trait("Run", "Release")]
public sealed class SiteWritesSpec(ITestOutputHelper output)
{
    private const string Isolated = "Site 'a' reaches no other site";

    [Theory]
    [InlineData("aabbcc", false)]
    [InlineData("aabbcc", true)]
    [InlineData("aaabb", false)]
    [InlineData("aaabb", true)]
    public void A_site_that_is_cut_off_refuses_every_write_at_once_and_says_why(string layout, bool kills) =>
        SiteScript.Run(layout, async (world, sites) =>
        {
            var table = new TableRequests(sites.Nodes.Node(0)!.OpenTables(waitsForIndexes: false));
            await table.Create();
            var plain = await sites.Redis.Connect(0);
            var strong = await sites.Redis.Connect(0, RedisCluster.Strong);
            await plain.Expect("HSET hash f v", ":1");
            await plain.Expect("RPUSH list v", ":1");
            if (kills) Array.ForEach(["b", "c"], site => sites.Kill(site, CrashKind.Reset));
            else sites.Cut("a");
            // After a cut, the other sites are first silent, and then unreachable.
            for (var i = 0; i < 8; i++)
            {
                await world.Delay(2 * Second);
                await Refuses(plain, $"KV.PUT k{i} 1 W 1", $"LMOVE list k{i} LEFT LEFT");
                foreach (var client in new[] { plain, strong })
                    await Refuses(client, $"SET k{i} 1", $"INCR k{i}", $"DEL k{i}", $"MSETNX k{i} 1 other 1");
                var failure = await Assert.ThrowsAsync<TableException>(() => table.Put(TableRequests.Key($"k{i}")));
                Assert.StartsWith(Isolated, failure.Error.Message, StringComparison.Ordinal);
            }

            await plain.Expect("HGET hash f", "$v");
            if (kills) await Task.WhenAll(sites.Restart("b"), sites.Restart("c"));
            else sites.Nodes.HealAll();
            await world.Delay(15 * Second);
            foreach (var client in new[] { plain, strong })
            {
                for (var i = 0; i < 8; i++) await client.Expect($"INCR k{i}", ":1");
            }

            async Task Refuses(RedisConnection client, params string[] commands)
            {
                foreach (var command in commands)
                {
                    // LMOVE reads first, which waits briefly for the silent primaries.
                    var sent = world.Now;
                    var reply = await client.Ask(command);
                    Assert.True(
                        $"{reply}".Contains($"TRYAGAIN {Isolated}", StringComparison.Ordinal) && world.Now - sent < Second / 2,
                        $"{command}: {reply} after {world.Now - sent}");
                }
            }
        });

    [Theory]
    [InlineData("SETNX k v")]
    [InlineData("MULTI", "SETNX k v", "INCR {k}n", "EXEC")]
    [InlineData("MULTI", "SETNX k v", "INCR elsewhere", "EXEC")]
    public void A_write_that_changes_nothing_leaves_its_key_in_two_sites(params string[] commands) =>
        SiteScript.Run("abc", async (_, sites) =>
        {
            var client = await sites.Redis.Connect(0);
            await client.Expect("INCR {k}n", ":1");
            await PlantAtLeader(sites, "k", "v"u8.ToArray(), counter: 1);
            foreach (var command in commands) Assert.Equal(RequestResult.Done, (await client.Ask(command)).Result);
            sites.Kill("a", CrashKind.Reset);
            await (await sites.Redis.Connect(1)).Expect("GET k", "$v");
        });

    [Theory]
    [InlineData("{k}n")]
    [InlineData("elsewhere")]
    public void Unchanged_keys_that_exceed_a_batch_all_reach_a_second_site(string counter) =>
        SiteScript.Run("abc", async (_, sites) =>
        {
            var client = await sites.Redis.Connect(0);
            var keys = Enumerable.Range(0, 18).Select(i => $"{{k}}{i}").ToList();
            await client.Expect($"INCR {counter}", ":1");
            for (var i = 0; i < keys.Count; i++) await PlantAtLeader(sites, keys[i], new byte[1 << 20], (ulong)i + 1);
            foreach (var command in (string[])["MULTI", .. keys.Select(key => $"SETNX {key} v"), $"INCR {counter}", "EXEC"])
                Assert.Equal(RequestResult.Done, (await client.Ask(command)).Result);
            sites.Kill("a", CrashKind.Reset);
            client = await sites.Redis.Connect(1);
            await client.Expect($"GET {counter}", "$2");
            foreach (var key in keys) await client.Expect($"EXISTS {key}", ":1");
        });

    [Theory]
    [InlineData("aabbcc", false, 4, 5)]
    [InlineData("aabb", false, 3)]
    [InlineData("aabbcc", true, 3, 5)]
    public void Lost_nodes_can_be_removed_with_writes_in_flight(string layout, bool rewinds, params int[] lost) =>
        SiteScript.Run(layout, async (world, sites) =>
        {
            var load = new SiteLoad(world, sites.Nodes);
            var owner = sites.Nodes.Node(0)!.RingOwner;
            var removals = Array.ConvertAll(lost, node => new RingChange.Remove(sites.Nodes.Node(node)!.Settings.Id));
            await load.Prepare();
            await load.Run(100, world.Delay(3 * Second));
            await world.Delay(Second);
            foreach (var node in lost) sites.Nodes.Crash(node, CrashKind.Reset);
            await world.Delay(15 * Second);
            foreach (var removal in removals) await owner.Ask(new RingCommands.Stage(removal), Timeout.InfiniteTimeSpan);
            await owner.Ask(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
            var answer = await owner.Ask<RingCommands.Answered>(new RingCommands.Commit(rewinds), Timeout.InfiniteTimeSpan);
            Assert.True(answer.Outcome == RingCommands.Outcome.Done, answer.Message);

            do await load.Run(20, world.Delay(Second), [0]);
            while (sites.Nodes.Ring(0)!.IsChanging);
            await world.Delay(20 * Second);
            Assert.Equal(rewinds, sites.Nodes.Ring(0)!.Rewinds.Count > 0);
            Assert.All(await load.Run(100, world.Delay(Second), [0]), request => Assert.True(request.IsDone, $"{request}"));
            Assert.Empty(await load.Check(0));
        });

    [Fact]
    public void A_write_takes_one_round_trip_after_a_pause_and_waits_for_at_most_one_batch_on_a_busy_key() =>
        SiteScript.Run("abc", async (world, sites) =>
        {
            foreach (var bucket in new[] { RedisCluster.Default, RedisCluster.Strong })
            {
                var clients = await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => sites.Redis.Connect(0, bucket)));
                foreach (var command in (string[])["SET k 1", "INCR k", "SETNX k 1"])
                {
                    await clients[0].Ask(command);
                    await world.Delay(15 * Second);
                    var idle = await world.Time(clients[0].Ask(command));
                    var sent = new List<Task<TimeSpan>>();
                    for (; sent.Count < 200; await world.Delay(Second / 200))
                        sent.Add(world.Time(clients[sent.Count % clients.Length].Ask(command)));
                    var busy = (await Task.WhenAll(sent)).Order().ElementAt(sent.Count / 2);
                    output.WriteLine($"{bucket} {command}: {idle.TotalMilliseconds:F1} ms, busy {busy.TotalMilliseconds:F1} ms");
                    Assert.True(idle <= 1.5 * SiteCluster.Near && busy <= 2 * idle);
                }
            }
        });

    /// <summary>Stores a write that was never acknowledged on the first node only.</summary>
    private static async Task PlantAtLeader(SiteCluster sites, string name, byte[] value, ulong counter)
    {
        var ring = sites.Nodes.Ring(0)!;
        var key = KeyOf(name);
        var version = Sibling.OfValue(new Dot(Incarnation.Of(new NodeId(7, 7), 1, 1), counter), value);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, version);
        var store = new ReplicaProtocol.StoreReplica(ring.Epoch, ring.PartitionOf(key), key, state, null, Second);
        // Large values overfill the simulator's small memtables, and a replica refuses writes until they are flushed.
        while (sites.Nodes.Node(0)!.Disk.IsBehind) await sites.Redis.World.Delay(Second / 100);
        await sites.Nodes.Replicas(0).Ask<ReplicaProtocol.ReplicaStored>(store, Timeout.InfiniteTimeSpan);
    }
}
