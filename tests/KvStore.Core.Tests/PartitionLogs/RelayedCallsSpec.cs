using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class RelayedCallsSpec
{
    private readonly LogWorld _world = new(seed: 1);
    private readonly RelayedCalls _relayed = new();

    private LogView View => _world.Members[0].View;

    private LogNode Target => _world.Members[1];

    [Fact]
    public void A_call_is_either_answered_or_taken_back_and_is_then_never_reported_as_not_done()
    {
        var answered = Relay(settled: 0)!;
        var stuck = Relay(settled: 0)!;
        Assert.Empty(_relayed.TakeBack(View));
        Assert.NotNull(answered.TryEnd());
        Target.IsSlow = true;
        Assert.Equal(RequestResult.Unknown, Assert.Single(_relayed.TakeBack(View)).Failure(CommandFailure.Contention).Status);
        Assert.Null(stuck.TryEnd());
        Assert.True(_relayed.IsEmpty);
    }

    [Fact]
    public void A_write_that_could_be_applied_twice_is_not_taken_back() => Assert.Null(Relay(settled: null));

    [Fact]
    public void A_change_of_snapshots_is_not_taken_back()
    {
        var key = Nodes.SomeKey;
        RowRequest[] requests =
            [new RemoveSnapshots(key, key.Key, default), new PutSnapshotPart(key, key.Key, new(1, 1, default, 1), 0, default)];
        foreach (var request in requests)
        {
            var call = new LogCall(request, _world.Now + LogWorld.Budget) { Identity = new(new RequestId(1, 1), Settled: 0) };
            Assert.Null(_relayed.Add(new LogEffect.Relay(call, Target.Id), View));
        }
    }

    [Fact]
    public void A_member_that_takes_a_copy_relays_to_a_healthy_member_instead_of_its_slow_source()
    {
        var copying = _world.Members[0];
        _world.Call(copying, new Transfer(2), new CallIdentity(new RequestId(1, 1)));
        _world.Run(2);
        copying.Crash(keepsAll: true);
        copying.Reset(copying.Disk.With(new LogEffect.Store([], copying.Disk.State! with { CopyFrom = [] }, Synced: true)));
        Target.IsSlow = true;
        copying.Start();
        _world.Call(copying, new Transfer(2), new CallIdentity(new RequestId(1, 2)));
        Assert.Equal((0, 1), (Target.RelayedCalls, _world.Members[2].RelayedCalls));
    }

    private RelayedCalls.Attempt? Relay(ulong? settled)
    {
        var call = new LogCall(new Transfer(2), _world.Now + LogWorld.Budget) { Identity = new(new RequestId(1, 1), settled) };
        return _relayed.Add(new LogEffect.Relay(call, Target.Id), View);
    }
}
