using KvStore.Core.Calls;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tests.Redis;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.CrossPartitionSession;

namespace KvStore.Simulator.Tests.Atomicity;

/// <summary>Event sequences in which some primaries miss a step of a transaction across partitions.</summary>
public sealed class MissedStepSpec : IDisposable
{
    private const string Counter = "counter";

    private readonly World _world = new(new SimulationOptions { MaxSteps = 1_000_000 });
    private RedisCluster _cluster = null!;

    private SimulatedCluster Nodes => _cluster.Nodes;

    [Fact]
    public void A_reservation_that_another_leader_has_repeated_does_not_commit() => Run(async (leader, next, last) =>
    {
        var transaction = BeginAt(last);
        Assert.NotNull((await transaction.Hold([Increment()])).Replies);
        await Wait(0.1);
        var stray = Assert.Single(PartsOn(leader)).Stamp;
        Nodes.Crash(leader, CrashKind.Reset);
        Assert.NotNull((await transaction.Hold([Increment()])).Replies);
        Assert.NotEqual(stray, Assert.Single(PartsOn(next)).Stamp);
        Assert.NotNull((await transaction.Commit([], [])).Replies);

        await Nodes.Start(leader);
        Assert.Equal("2", await FinalValue());
    });

    [Fact]
    public void A_new_leader_that_missed_a_reservation_acknowledges_no_write_of_its_key() => Run(async (leader, next, last) =>
    {
        var transaction = BeginAt(last);
        var client = await _cluster.Connect(next);
        _world.Network.CutOneWay(Nodes.Machine(leader), [Nodes.Machine(next)]);
        // A connection that breaks later could still deliver the reservation, once the cut has healed.
        _world.Network.BreakConnections(Nodes.Machine(leader), Nodes.Machine(next));
        Assert.NotNull((await transaction.Hold([Increment()])).Replies);
        Nodes.Crash(leader, CrashKind.Reset);
        // The new leader must notice the crash. A write that it proposes to the old one would have an unknown outcome.
        Nodes.HealAll();
        await Wait(0.3);
        var write = client.Ask($"SET {Counter} 10");
        await Wait(1.5);

        Assert.Empty(PartsOn(next));
        if (write.IsCompleted) Assert.Fail($"Between the transaction's read and its commit, the write has got {await write}.");
        Assert.NotNull((await transaction.Commit([], [])).Replies);
        Assert.Equal("+OK", $"{await write}");
        await Nodes.Start(leader);
        Assert.Equal("10", await FinalValue());
    });

    [Fact]
    public void A_primary_that_misses_the_commit_of_its_part_asks_for_the_decision() => Run(async (leader, next, last) =>
    {
        var transaction = BeginAt(leader);
        Assert.NotNull((await transaction.Hold([Increment()])).Replies);
        await Wait(0.1);
        Nodes.Crash(last, CrashKind.Silent);
        Assert.NotNull((await transaction.Commit([], [])).Replies);
        await Wait(0.5);
        Assert.Empty(PartsOn(next));

        await Nodes.Start(last);

        Assert.Equal("2", await FinalValue());
    });

    [Fact]
    public void A_primary_that_missed_the_reservation_gets_its_result() => Run(async (leader, _, last) =>
    {
        var transaction = BeginAt(leader);
        Nodes.Crash(last, CrashKind.Reset);
        Assert.NotNull((await transaction.Hold([Increment()])).Replies);
        await Nodes.Start(last);
        await Nodes.Connected();
        Assert.NotNull((await transaction.Commit([], [])).Replies);
        await Wait(0.1);

        var result = await Convergence.CopyOn(Nodes, leader, KeyOf(Counter));
        var copy = await Convergence.CopyOn(Nodes, last, KeyOf(Counter));
        Assert.True(copy!.Set.StateEquals(result!.Set));
        Assert.Equal("2", await FinalValue());
    });

    /// <summary>The missing majority may hold a committed reservation.</summary>
    [Fact]
    public void Fallbacks_serve_no_transaction_however_long_its_majority_is_missing() => Run(
        async (leader, next, last) =>
        {
            var client = await _cluster.Connect(leader);
            var list = $"{{{Counter}}}list";
            await client.Expect($"RPUSH {list} job", ":1");
            await Wait(1);
            Nodes.Crash(next, CrashKind.Reset);
            Nodes.Crash(last, CrashKind.Reset);
            await Wait(1);
            Assert.Equal(RequestResult.NotDone, (await IncrementTwo(client)).Result);

            await Wait(15);
            Assert.Equal(RequestResult.NotDone, (await IncrementTwo(client)).Result);
            Assert.Equal(RequestResult.NotDone, (await client.Ask($"LMOVE {list} taken LEFT RIGHT")).Result);
        },
        nodes: 5);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("AnyReservationCommits")]
    [InlineData("FollowerIgnoresReservation")]
    public void A_planted_bug_is_found(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.True(PlantedBug.IsDetectedBy(Record.Exception(bug == "AnyReservationCommits"
            ? new Action(A_reservation_that_another_leader_has_repeated_does_not_commit)
            : A_new_leader_that_missed_a_reservation_acknowledges_no_write_of_its_key)));
    }

    public void Dispose() => _world.Dispose();

    private static TransactionPart Increment() =>
        new(KeyOf(Counter), InvocationCodec.Encode(Transaction.Of([], [CommandSession.InvocationOf(["INCR", Counter])])));

    private static async Task<RedisReply> IncrementTwo(RedisConnection client)
    {
        client.Send("MULTI", $"INCR {Counter}", "INCR other", "EXEC");
        return (await client.Receive(4))[^1];
    }

    /// <summary>Sets the counter to 1, and runs a test with its primaries, in the order in which they lead.</summary>
    private void Run(Func<int, int, int, Task> test, int nodes = 3)
    {
        _cluster = new RedisCluster(_world, new SimulatedCluster(_world, nodes));
        _world.Run(async () =>
        {
            await Nodes.StartAll();
            await Nodes.Connected();
            await Wait(2);
            var ids = Enumerable.Range(0, nodes).Select(node => Nodes.Node(node)!.Settings.Id).ToList();
            int[] primaries = [.. Nodes.Ring(0)!.PreferenceList(KeyOf(Counter), 3).Primaries.Select(id => ids.IndexOf(id))];
            await _cluster.Ask(RedisCluster.Default, $"INCR {Counter}");
            // Each node learns the leader's term while it still can.
            foreach (var node in primaries) await (await _cluster.Connect(node)).Expect($"INCRBY {Counter} 0", ":1");
            await Wait(1);
            await test(primaries[0], primaries[1], primaries[2]);
        });
    }

    private OpenTransaction BeginAt(int node) => new(Nodes.Listener(node)!.Spaces.Gateway);

    private List<PreparedPart> PartsOn(int node) =>
        StoredReservations.PartsIn(Nodes.Node(node)!.Disk.Store, Nodes.Ring(node)!.PartitionOf(KeyOf(Counter)));

    private async Task<string> FinalValue()
    {
        await Wait(6);
        Assert.Empty(ReservationsLeft.In(Nodes));
        Assert.Empty(await Convergence.Check(_world, Nodes, [KeyOf(Counter)]));
        return (await _cluster.Ask(RedisCluster.Default, $"GET {Counter}")).Text;
    }

    private Task Wait(double seconds) => _world.Delay(TimeSpan.FromSeconds(seconds));
}
