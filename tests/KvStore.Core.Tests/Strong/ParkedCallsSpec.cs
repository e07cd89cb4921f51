using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Strong.Steps;

namespace KvStore.Core.Tests.Strong;

/// <summary>Tests the calls that wait in a replicated log while transaction 1 has reserved the key "a".</summary>
public sealed class ParkedCallsSpec
{
    private readonly LogWorld _world = new(seed: 1, options: new LogOptions { MaxBatchCalls = 4 });
    private readonly List<(ulong Call, LogResult Result)> _replies = [];
    private readonly LogResult? _prepared;
    private ulong _calls;

    public ParkedCallsSpec() => _prepared = _world.Call(Leader, Part(1, Increment("a")));

    private LogNode Leader => _world.Members[0];

    [Fact]
    public void They_delay_no_other_call_and_run_in_order_in_the_batch_of_the_commit()
    {
        for (var i = 0; i < 10; i++) Start(Increment("a"));
        Assert.Equal(StepOutcome.Prepared, Run(Part(2, Increment("b"))).Outcome);
        Assert.Empty(_replies);
        Run(Finish(1, _prepared));
        Assert.Equal(10, _replies.Count);
        Assert.All(_replies, reply => Assert.Equal(reply.Call + 1, reply.Result.Version));
    }

    [Fact]
    public void Only_a_transaction_that_has_a_reservation_may_take_their_other_keys()
    {
        Start(Increment("b", "a"));
        _world.Run(0.1);
        Assert.Equal(CommandFailure.Contention, Run(Part(2, Increment("b"), StepKind.TryPrepare)).Failure);
        Assert.Equal(StepOutcome.Prepared, Run(Part(1, Increment("a", "b"), round: 2)).Outcome);
    }

    [Fact]
    public void They_continue_when_another_leader_has_ended_the_reservation()
    {
        Start(Increment("a"));
        _world.Run(0.1);
        _world.Call(_world.Members[1], Finish(1, _prepared));
        _world.Run(1);
        Assert.Equal(2UL, Assert.Single(_replies).Result.Version);
    }

    [Fact]
    public void They_are_not_done_at_their_deadline()
    {
        Start(Increment("a"));
        _world.Run(LogWorld.Budget.TotalSeconds + 0.01);
        Assert.Equal(RequestResult.NotDone, Assert.Single(_replies).Result.Status);
    }

    private StepResult Run(IRowFunction step) => ResultOf(_world.Call(Leader, step)!.Value);

    private void Start(IRowFunction function)
    {
        var call = ++_calls;
        Leader.Call(function, new CallIdentity(new RequestId(9, call)), result => _replies.Add((call, result)));
    }
}
