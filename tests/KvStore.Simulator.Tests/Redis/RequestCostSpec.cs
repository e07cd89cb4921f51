using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;
using KvStore.Transport.Loop;
using Xunit.Abstractions;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>
/// Limits the messages and allocations of a request on three nodes. Timers also allocate, and only on virtual time is their share
/// the same on every machine. One request at a time is the most expensive load, because no cost of a batch is shared. The
/// bytes exclude the copies that the simulated network and disks make.
/// </summary>
public sealed class RequestCostSpec(ITestOutputHelper output)
{
    private const int Requests = 500, Keys = 50, Depth = 32;

    private static readonly string Value = new('v', 100);
    private static readonly Stage[] Stages = [.. Enum.GetValues<Stage>().Except([Stage.Other, Stage.Loop])];

    [Theory]
    [InlineData("GET", 2, 3, 2, 0, 2, 5_200)]
    [InlineData("SET", 2, 5, 7, 6, 5, 14_500)]
    public void A_request_stays_within_its_budget(
        string command, int coordinator, int quorum, int replica, int storage, int remote, int bytes) =>
        Run(async (world, cluster) =>
        {
            var connection = await cluster.Connect(0);
            // The first requests elect the leaders, and fill the pools.
            await Send(connection, "SET", 2 * Keys);
            await Send(connection, command, Keys);
            await world.Delay(Second);
            using var meter = StageMeter.Start();
            var before = TotalsOf(cluster);

            await Send(connection, command, Requests);

            var cost = TotalsOf(cluster).ToDictionary(total => total.Key, total => (total.Value - before[total.Key]) / Requests);
            output.WriteLine(string.Join(' ', cost));
            Assert.Equal(1, cost["operations"]);
            // The upper margin is for timers and forwarding. The lower one is for the last write, which is still in flight.
            Assert.InRange(cost[nameof(Stage.Coordinator)], 1, coordinator + 0.9);
            Assert.InRange(cost[nameof(Stage.Quorum)], quorum - 0.1, quorum + 0.9);
            Assert.InRange(cost[nameof(Stage.Replica)], replica - 0.1, replica + 0.9);
            Assert.InRange(cost[nameof(Stage.Storage)], storage - 0.1, storage + 0.9);
            Assert.InRange(cost["remote items"], remote, remote + 0.9);
            // A batch without return traffic is acknowledged in a separate message.
            Assert.InRange(cost["remote messages"], 2, 2 * remote);
            Assert.InRange(cost["bytes"], 1_000, bytes);
        });

    [Fact]
    public void A_pipelined_operation_takes_at_most_3_messages_and_5700_bytes() => RunWithDefaultMemory(async (world, cluster) =>
    {
        var connections = new RedisConnection[16];
        for (var i = 0; i < connections.Length; i++) connections[i] = await cluster.Connect(i % cluster.Nodes.Count);
        // The first writes elect the leaders, and fill the pools.
        await Task.WhenAll(connections.Select((connection, i) => Pipeline(connection, i, rounds: 8, hasReads: false)));
        await Task.WhenAll(connections.Select((connection, i) => Pipeline(connection, i, rounds: 1, hasReads: true)));
        await world.Delay(Second);
        using var meter = StageMeter.Start();
        var before = TotalsOf(cluster);

        await Task.WhenAll(connections.Select((connection, i) => Pipeline(connection, i, rounds: 8, hasReads: true)));

        var operations = connections.Length * 8 * Depth;
        var cost = TotalsOf(cluster).ToDictionary(total => total.Key, total => (total.Value - before[total.Key]) / operations);
        output.WriteLine(string.Join(' ', cost));
        Assert.Equal(1, cost["operations"]);
        Assert.InRange(Stages.Sum(stage => cost[$"{stage}"]), 0.1, 3);
        Assert.InRange(cost["bytes"], 1_000, 5_700);
    });

    [Theory]
    [InlineData(1, 16, 80)]
    [InlineData(48, 3, 1_200)]
    public void Concurrent_colocated_moves_share_their_messages(int workers, int remote, int perSecond) =>
        RunWithDefaultMemory(async (world, cluster) =>
        {
            const int Rounds = 10;
            var connections = await Task.WhenAll(Enumerable.Range(0, workers).Select(i => cluster.Connect(i % 3)));
            var jobs = workers * (Rounds + 1);
            await connections[0].Expect($"RPUSH {{q}}new {string.Join(' ', Enumerable.Repeat("job", jobs))}", $":{jobs}");
            await Move(rounds: 1);
            await world.Delay(Second);
            using var meter = StageMeter.Start();
            var before = TotalsOf(cluster);

            var took = await world.Time(Move(Rounds));

            var moves = workers * Rounds;
            var cost = TotalsOf(cluster).ToDictionary(total => total.Key, total => (total.Value - before[total.Key]) / moves);
            output.WriteLine($"{string.Join(' ', cost)} {moves / took.TotalSeconds:0} moves a second");
            Assert.InRange(cost["remote items"], 0, remote);
            Assert.InRange(moves / took.TotalSeconds, perSecond, double.MaxValue);

            Task Move(int rounds) => Task.WhenAll(connections.Select(async connection =>
            {
                for (var i = 0; i < rounds; i++) await connection.Expect("LMOVE {q}new {q}taken LEFT RIGHT", "$job");
            }));
        });

    /// <summary>The simulator's tiny memtables would be flushed all the time, and make reads miss the cache.</summary>
    private static void RunWithDefaultMemory(Func<World, RedisCluster, Task> script) =>
        Run(nodes: 3, script, settings: "kv-store.storage { memtable-bytes = auto, cache-bytes = auto }");

    /// <summary>Each connection has the keys of two pipelines.</summary>
    private static async Task Pipeline(RedisConnection connection, int number, int rounds, bool hasReads)
    {
        for (var round = 0; round < rounds; round++)
        {
            var keys = Enumerable.Range(((2 * number) + (round % 2)) * Depth, Depth).ToList();
            connection.Send(keys.Select(key => IsRead(key) ? $"GET k{key}" : $"SET k{key} {Value}"));
            foreach (var key in keys) Assert.Equal(IsRead(key) ? $"${Value}" : "+OK", await connection.Next());
        }

        bool IsRead(int key) => hasReads && key % 2 == 0;
    }

    private static async Task Send(RedisConnection connection, string command, int count)
    {
        var (value, reply) = command == "GET" ? ("", $"${Value}") : ($" {Value}", "+OK");
        for (var i = 0; i < count; i++) await connection.Expect($"{command} k{i % Keys}{value}", reply);
    }

    private static Dictionary<string, double> TotalsOf(RedisCluster cluster)
    {
        var nodes = Enumerable.Range(0, cluster.Nodes.Count).Select(index => cluster.Nodes.Node(index)!).ToList();
        var messages = Stages.ToDictionary(stage => $"{stage}", stage => (double)StageMeter.TotalsOf(stage).Messages);
        var bytes = Stages.ToDictionary(stage => $"{stage} bytes", stage => (double)StageMeter.TotalsOf(stage).Bytes);
        return new(messages.Concat(bytes))
        {
            ["bytes"] = bytes.Values.Sum(),
            ["operations"] = nodes.Sum(node => node.Requests.Started),
            ["remote items"] = nodes.Sum(node => node.Links.Items),
            ["remote messages"] = nodes.Sum(node => node.Links.Messages),
        };
    }
}
