using System.Text;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;
using KvStore.Wire;
using static KvStore.Simulator.CrossPartitionSession;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A move across partitions neither loses nor duplicates its element when nodes fail.</summary>
public sealed class ListMoveSpec
{
    private const int A = 0, B = 1, C = 2;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_job_moves_once_if_the_only_node_with_a_result_restarts_after_recovery(bool ascends) =>
        Run(async (_, cluster) => Assert.Equal(["job", "next"], await RecoverWithoutDecision(cluster, ascends)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_move_completes_if_the_power_fails_again_during_recovery(bool ascends) => Run(async (world, cluster) =>
    {
        var (from, to) = await CrashLeaderAfterOneCopy(cluster, ascends);
        while (await LengthOn(cluster, B, from) + await LengthOn(cluster, C, from) == 4) await world.Delay(Second / 1000);
        cluster.Nodes.Crash(B, CrashKind.Silent);
        cluster.Nodes.Crash(C, CrashKind.Silent);
        await Restart(cluster, A, C);

        Assert.Equal(["next"], await Elements(cluster, from));
        Assert.Equal(["job"], await Elements(cluster, to));
    });

    [Theory]
    [InlineData("next")]
    [InlineData("job")]
    public void Recovery_after_the_pop_removes_no_second_element(string next) => Run(async (_, cluster) =>
    {
        var (from, to) = await CrashLeaderAfterOneCopy(cluster, ascends: false, next, awaitsPop: true);
        // As a repair can, copy the list without the end of its reservation.
        var ring = cluster.Nodes.Ring(C)!;
        var popped = await CopyOn(cluster, B, from);
        await cluster.Nodes.Replicas(C).Ask<ReplicaProtocol.ReplicaStored>(
            new ReplicaProtocol.StoreReplica(ring.Epoch, ring.PartitionOf(KeyOf(from)), KeyOf(from), popped, null, Second),
            Timeout.InfiniteTimeSpan);
        cluster.Nodes.Crash(B, CrashKind.Silent);
        await Restart(cluster, A);

        Assert.Equal([next, "job"], await Elements(cluster, from, to));
    });

    [Fact]
    public void A_colocated_script_that_only_one_primary_has_is_repaired_soon() => Run(async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        var ring = cluster.Nodes.Ring(A)!;
        var client = await cluster.Connect(C);
        var from = KeysApart(ring, "list", 20).First(key => ring.PreferenceList(KeyOf(key), 3).Primaries[0] == nodes.Id(A));
        var to = $"{{{from}}}taken";
        await world.Delay(30 * Second);
        await client.Expect($"RPUSH {from} first second", ":2");
        await client.Expect($"LMOVE {from} {to} LEFT RIGHT", "$first");
        world.Network.CutOneWay(nodes.Machine(A), [nodes.Machine(C)]);
        client.Send($"EVAL return(redis.call('LMOVE',KEYS[1],KEYS[2],'LEFT','RIGHT')) 2 {from} {to}");
        world.Network.CutOneWay(nodes.Machine(B), [nodes.Machine(A)]);
        while (await LengthOn(cluster, B, to) < 2) await world.Delay(Second / 1000);
        // Without its origin, the move is not repeated.
        nodes.Crash(C, CrashKind.Reset);
        await world.Delay(10 * Second);
        Assert.Equal(1, await LengthOn(cluster, A, to));

        nodes.HealAll();
        await world.Delay(20 * Second);
        Assert.Equal(2, await LengthOn(cluster, A, to));
    });

    [Fact]
    public void Opposite_moves_of_equal_elements_all_succeed() => Run(async (_, cluster) =>
    {
        var lists = KeysApart(cluster.Nodes.Ring(A)!, "list", 2);
        foreach (var list in lists) await cluster.Ask(RedisCluster.Default, $"RPUSH {list} x x x x x x x x");
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async worker =>
        {
            var connection = await cluster.Connect();
            for (var i = worker; i < worker + 6; i++)
                await connection.Expect($"RPOPLPUSH {lists[i % 2]} {lists[1 - i % 2]}", "$x");
        }));

        foreach (var list in lists) Assert.Equal(8, (await Elements(cluster, list)).Count);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void No_job_is_lost_or_doubled_in_a_power_cut() => Assert.All(Enumerable.Range(1, 3), CutPowerDuringMoves);

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_loses_or_doubles_a_job() => Assert.All(LongForm.Seeds(50), CutPowerDuringMoves);

    /// <summary>The nodes lose power one after another while workers move jobs in both directions. One restarts late.</summary>
    private static void CutPowerDuringMoves(int seed) => Run(
        async (world, cluster) =>
        {
            var lists = KeysApart(cluster.Nodes.Ring(A)!, "list", 40);
            foreach (var list in lists) await cluster.Ask(RedisCluster.Default, $"RPUSH {list} {list}a {list}b {list}c");
            var jobs = await Elements(cluster, lists);
            var connections = await Task.WhenAll(lists.Select(_ => cluster.Connect()));
            foreach (var (i, connection) in connections.Index()) _ = Work(connection, lists[i], lists[i ^ 1]);
            int[] nodes = [.. Enumerable.Range(0, 3).OrderBy(_ => world.Random.NextDouble())];
            await world.Delay(Second / 20);
            foreach (var node in nodes)
            {
                await cluster.Think(seed % 2 == 0 ? 3 : 30);
                cluster.Nodes.Crash(node, CrashKind.Silent);
            }

            await Restart(cluster, nodes[..2]);
            await Restart(cluster, nodes[2]);
            Assert.Equal(jobs.Order(StringComparer.Ordinal), (await Merged(cluster, lists)).Order(StringComparer.Ordinal));
        },
        (ulong)seed);

    private static async Task Work(RedisConnection connection, string from, string to)
    {
        while (!connection.IsClosed) await connection.Ask($"BLMOVE {from} {to} RIGHT LEFT 1");
    }

    /// <summary>Returns the sorted elements of both lists, after the only node with a change has missed recovery.</summary>
    private static async Task<List<string>> RecoverWithoutDecision(RedisCluster cluster, bool ascends)
    {
        var (from, to) = await CrashLeaderAfterOneCopy(cluster, ascends);
        cluster.Nodes.Crash(B, CrashKind.Silent);
        cluster.Nodes.Crash(C, CrashKind.Silent);
        await Restart(cluster, A, C);
        await Restart(cluster, B);
        return [.. (await Merged(cluster, from, to)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Starts a move whose coordinator A leads both lists, and crashes A when only B has a change, or the pop.</summary>
    private static async Task<(string From, string To)> CrashLeaderAfterOneCopy(
        RedisCluster cluster, bool ascends, string next = "next", bool awaitsPop = false)
    {
        var world = cluster.World;
        var nodes = cluster.Nodes;
        var ring = cluster.Nodes.Ring(A)!;
        var keys = Array.FindAll(
            KeysApart(ring, "list", 20), key => ring.PreferenceList(KeyOf(key), 3).Primaries[0] == nodes.Node(A)!.Settings.Id);
        var (from, to) = ascends ? (keys[0], keys[1]) : (keys[1], keys[0]);
        var client = await cluster.Connect(A);
        await client.Expect($"RPUSH {from} {next} job", ":2");
        await client.Expect($"LPOP {to}", "_");
        await world.Delay(Second);
        world.Network.CutOneWay(nodes.Machine(A), [nodes.Machine(C)]);
        client.Send($"BLMOVE {from} {to} RIGHT LEFT 0");
        while (await Task.WhenAll(LengthOn(cluster, B, from), LengthOn(cluster, B, to)) is [2, var pushed]
            && (pushed == 0 || awaitsPop))
            await world.Delay(TimeSpan.FromMicroseconds(10));
        nodes.Crash(A, CrashKind.Silent);
        return (from, to);
    }

    /// <summary>Starts nodes, and waits until recovery has ended all reservations.</summary>
    private static async Task Restart(RedisCluster cluster, params int[] nodes)
    {
        cluster.Nodes.HealAll();
        foreach (var node in nodes) await cluster.Nodes.Start(node);
        do await cluster.World.Delay(2 * Second);
        while (ReservationsLeft.In(cluster.Nodes).Any());
    }

    private static async Task<List<string>> Elements(RedisCluster cluster, params string[] lists)
    {
        var elements = new List<string>();
        foreach (var list in lists) elements.AddRange((await cluster.Ask(RedisCluster.Default, $"LRANGE {list} 0 -1")).Texts);
        return elements;
    }

    /// <summary>Returns the elements that anti-entropy will leave, without its exchanges of all partitions.</summary>
    private static async Task<List<string>> Merged(RedisCluster cluster, params string[] lists)
    {
        var elements = new List<string>();
        foreach (var list in lists)
        {
            var copies = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => CopyOn(cluster, node, list)));
            elements.AddRange(copies.Aggregate((a, b) => SiblingSet.Sync(a, b)).Cells.All(ObjectType.List)
                .Select(cell => Encoding.ASCII.GetString(cell.Value.Span)));
        }
        return elements;
    }

    private static async Task<long> LengthOn(RedisCluster cluster, int node, string list) =>
        (await CopyOn(cluster, node, list)).Cells.CountOf(ObjectType.List);

    private static async Task<SiblingSet> CopyOn(RedisCluster cluster, int node, string list)
    {
        var ring = cluster.Nodes.Ring(node)!;
        var read = await cluster.Nodes.Replicas(node).Ask<ReplicaProtocol.ReplicaRead>(
            new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(KeyOf(list)), KeyOf(list), Second),
            Timeout.InfiniteTimeSpan);
        return read.Answer.Set;
    }
}
