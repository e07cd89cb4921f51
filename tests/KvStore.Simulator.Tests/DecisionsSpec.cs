using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests the decisions of transactions in clusters of full nodes that have no strong bucket.</summary>
[Trait("Run", "Release")]
public sealed class DecisionsSpec : IDisposable
{
    private static readonly TransactionDecision Commit = TransactionDecision.Commit([7]), Abort = TransactionDecision.Abort;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly World _world = new(SimulationOptions.Draw(1, "decisions") with { MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _last;

    private Ring Ring => _cluster.Ring(0)!;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_commit_is_kept_while_a_member_is_away_and_forgotten_when_it_has_returned() => Run(3, async () =>
    {
        var name = Begin(default);
        await Propose(name, Commit);
        _cluster.Crash(2, CrashKind.Reset);
        for (var node = 0; node < 3; node++) _cluster.Machine(node).ClockOffset += TimeSpan.FromHours(1);
        await _world.Delay(30 * Second);
        Assert.Equal(DecisionKind.Expired, (await Propose(name with { Id = new RequestId(9, 9) }, Commit)).Kind);
        Assert.Equal(Commit, await Propose(name, Abort));
        await _cluster.Start(2);
        await Until(() => !LogCheck.LogOf(_cluster.Node(0)!, name.Decider).Scan(RowKeys.Decisions).Any());
        Assert.Equal(DecisionKind.Expired, (await Propose(name, Abort)).Kind);
    });

    [Fact]
    public void Decisions_that_an_absent_member_cannot_need_are_forgotten_while_it_is_away() => Run(3, async () =>
    {
        var needed = Begin(default);
        await Propose(needed, Commit);
        _cluster.Crash(2, CrashKind.Reset);
        SkipAnHour();
        await _world.Delay(DecisionReview.LongestCommit + (60 * Second));
        for (var hour = 0; hour < 2; hour++)
        {
            SkipAnHour();
            await _world.Delay(5 * Second);
            var later = Begin(default);
            Assert.Equal(Commit, await Propose(later, Commit));
            SkipAnHour();
            await Until(() => DecisionLedger.Find(LogCheck.LogOf(_cluster.Node(0)!, later.Decider), later) is null);
        }
        Assert.Equal(Commit, await Propose(needed, Abort));

        void SkipAnHour()
        {
            for (var node = 0; node < 3; node++) _cluster.Machine(node).ClockOffset += TimeSpan.FromHours(1);
        }
    });

    [Fact]
    public void Decisions_move_with_their_partitions_and_no_other_partition_gets_a_log() => Run(1, async () =>
    {
        var name = Begin(default);
        await Propose(name, Commit);
        _cluster.Add();
        await _cluster.CommitStaged(0, ring => ring.Members.Length == 2);
        await _cluster.Settled();
        Assert.Equal(Commit, DecisionLedger.Find(LogCheck.LogOf(_cluster.Node(1)!, name.Decider), name));
        Assert.Equal(Commit, await Propose(name, Abort));
        foreach (var node in (int[])[0, 1])
            Assert.Single(Ring.Partitions, partition => LogCheck.LogOf(_cluster.Node(node)!, partition).ReadState() is not null);
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_decider_without_a_majority_decides_again_after_a_recovery_or_a_removal(int nodes) => Run(nodes, async () =>
    {
        HashSet<NodeId> lost = [_cluster.Node(1)!.Settings.Id, _cluster.Node(2)!.Settings.Id];
        var decider = Ring.Partitions.First(partition => lost.IsSubsetOf(Ring.PreferenceList(partition, 3).Primaries));
        var decided = Begin(decider);
        var open = Begin(decider);
        var owner = _cluster.Node(0)!.RingOwner;
        await Propose(decided, Commit);
        await _world.Delay(2 * Second);
        foreach (var node in (int[])[1, 2]) _cluster.Crash(node, CrashKind.Reset);
        await _world.Delay(15 * Second);
        if (DisasterRecovery.IsNeeded(Ring, lost))
        {
            var learned = new RingLogMessage.Learned(DisasterRecovery.After(Ring, lost, acceptsRisk: false));
            Assert.Null(RingRecovery.Refusal(Ring, Ring.Members[0].Id, lost));
            owner.Tell(new NodeProtocol.RingLogEnvelope(Ring.Members[0].Id, learned));
        }
        else
        {
            var removals = lost.Select(node => new RingCommands.Stage(new RingChange.Remove(node)));
            object[] commands = [.. removals, RingCommands.Plan.Instance, new RingCommands.Commit(AcceptRisk: true)];
            foreach (var command in commands) await owner.Ask(command, Timeout.InfiniteTimeSpan);
        }
        await Until(() => Ring.Members.Length == nodes - lost.Count);
        Assert.Equal((Commit, Abort), (await Propose(decided, Abort), await Propose(open, Abort)));
    });

    private void Run(int nodes, Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes) { LogOptions = new LogOptions { SweepInterval = 5 * Second } };
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    private async Task Until(Func<bool> condition)
    {
        for (var until = _world.Now + (120 * Second); !condition(); await _world.Delay(Second))
            Assert.True(_world.Now < until, "the condition was not reached");
    }

    private TransactionName Begin(PartitionId decider) =>
        new(new RequestId(7, ++_last), _cluster.System(0).Scheduler.Now.ToUnixTimeMilliseconds(), decider);

    private async Task<TransactionDecision> Propose(TransactionName name, TransactionDecision proposal)
    {
        var key = PartitionKeys.Of(name.Decider, Ring.PartitionCount);
        var request = new Decide([(name, proposal)]).Encode();
        var command = new InternalCommand(new ClientProtocol.RunCommand(new RequestId(8, ++_last), key, request, 5 * Second));
        var done = await _cluster.Coordinator(0)!.Ask<ClientProtocol.CommandDone>(command, Timeout.InfiniteTimeSpan);
        Assert.Equal((RequestResult.Done, CommandFailure.None), (done.Result, done.Failure));
        return Decide.ReadReply(done.Answer)![0];
    }
}
