using KvStore.Core.Calls;
using KvStore.Core.Objects;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.CrossPartitionSession;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A move between keys with a common tag does not double its element, and concurrent ones share their writes.</summary>
public sealed class ColocatedMoveSpec
{
    private const int A = 0, B = 1, C = 2;

    /// <summary>Only B has the first move when its leader A crashes. A and C then serve the next consumer without B.</summary>
    [Theory]
    [InlineData("RPUSH", "LMOVE FROM TO LEFT RIGHT")]
    [InlineData("RPUSH", "BRPOPLPUSH FROM TO 0.1")]
    [InlineData("RPUSH", "MULTI;RPOPLPUSH FROM TO;EXEC")]
    [InlineData("RPUSH", "RENAME FROM TO")]
    [InlineData("SADD", "SMOVE FROM TO job")]
    public void A_move_that_only_one_primary_has_is_not_made_again(string add, string move) => Run(async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        var ring = nodes.Ring(A)!;
        var from = KeysApart(ring, "queue", 20).First(key => ring.PreferenceList(KeyOf(key), 3).Primaries[0] == nodes.Id(A));
        string[] taken = [$"{{{from}}}first", $"{{{from}}}second"];
        var first = await cluster.Connect(A);
        await first.Expect($"{add} {from} job", ":1");
        await world.Delay(Second);
        world.Network.CutOneWay(nodes.Machine(A), [nodes.Machine(C)]);
        first.Send(MoveTo(taken[0]));
        while (await CountOn(cluster, B, taken[0]) == 0) await world.Delay(TimeSpan.FromMicroseconds(10));
        nodes.Crash(A, CrashKind.Silent);
        nodes.Crash(B, CrashKind.Silent);
        // The messages that the cut has held back must not reach C.
        nodes.BreakConnections();
        nodes.HealAll();
        await nodes.Start(A);
        await world.Delay(5 * Second);

        var second = await cluster.Connect(C);
        foreach (var command in MoveTo(taken[1])) await second.Ask(command);
        await nodes.Start(B);
        await world.Delay(5 * Second);

        Assert.Equal(1, await CountOn(cluster, B, taken[0]));
        Assert.Equal(0, await CountOn(cluster, C, taken[1]));
        await second.Expect($"EXISTS {from}", ":0");

        string[] MoveTo(string to) =>
            move.Replace("FROM", from, StringComparison.Ordinal).Replace("TO", to, StringComparison.Ordinal).Split(';');
    });

    [Fact]
    public void Concurrent_moves_each_get_their_own_element_or_error() => Run(async (_, cluster) =>
    {
        string[] jobs = [.. Enumerable.Range(10, 20).Select(job => $"job{job}")];
        await cluster.Ask(RedisCluster.Default, $"RPUSH {{q}}new {string.Join(' ', jobs)}");
        await cluster.Ask(RedisCluster.Default, "SET {q}text x");
        var workers = await Task.WhenAll(Enumerable.Range(0, 30).Select(worker => cluster.Connect(worker % 3)));

        var replies = await Task.WhenAll(
            workers.Select((worker, i) => worker.Ask($"LMOVE {{q}}new {{q}}{(i == 3 ? "text" : $"w{i}")} LEFT RIGHT")));

        Assert.Equal(jobs, replies.Where(reply => reply.Kind == '$').Select(reply => reply.Text).Order(StringComparer.Ordinal));
        foreach (var (i, reply) in replies.Index().Where(one => one.Index != 3))
        {
            Assert.Equal(RequestResult.Done, reply.Result);
            Assert.Equal(reply.Texts, (await workers[i].Ask($"LRANGE {{q}}w{i} 0 -1")).Texts);
        }
    });

    private static async Task<long> CountOn(RedisCluster cluster, int node, string key)
    {
        var cells = (await Convergence.CopyOn(cluster.Nodes, node, KeyOf(key)))!.Set.Cells;
        return cells.CountOf(ObjectType.List) + cells.CountOf(ObjectType.Set);
    }
}
