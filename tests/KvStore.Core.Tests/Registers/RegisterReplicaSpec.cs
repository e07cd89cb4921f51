using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Registers;

public sealed class RegisterReplicaSpec
{
    private static readonly RingEpoch Epoch = new(1, 5);
    private static readonly Ballot Low = new(Epoch, 1, A, 1), High = new(Epoch, 2, A, 1);
    private static readonly AcceptorState<RegisterValue> Empty = AcceptorState<RegisterValue>.Empty;

    private readonly RegisterReplica _acceptor = new(Epoch);

    [Fact]
    public void An_acceptor_casts_no_vote_in_an_epoch_below_its_fence()
    {
        _acceptor.OnFence(Epoch.Next());
        Assert.Null(_acceptor.OnPrepare(Epoch, Low, Empty, out _));
        Assert.Null(_acceptor.OnAccept(Epoch, Low, RegisterValue.Absent, Empty, out _));
    }

    [Fact]
    public void A_promise_excludes_lower_ballots_also_if_it_came_with_an_accept()
    {
        _acceptor.OnPrepare(Epoch, High, Empty, out var promised);
        AssertRejectsLow(promised);
        _acceptor.OnAccept(Epoch, Low, RegisterValue.Absent, Empty, out promised, following: High);
        AssertRejectsLow(promised);
    }

    [Fact]
    public void The_floor_stands_for_the_promises_and_versions_of_purged_registers()
    {
        _acceptor.OnFloor(new RegisterFloor(High, Version: 7));
        AssertRejectsLow(Empty);
        var reply = _acceptor.OnPrepare(Epoch, new Ballot(Epoch, 3, A, 1), Empty, out _);
        Assert.Equal(RegisterValue.Blank(7), Assert.IsType<AcceptorReply<RegisterValue>.Promised>(reply).Value);
    }

    private void AssertRejectsLow(AcceptorState<RegisterValue> stored) =>
        Assert.IsType<AcceptorReply<RegisterValue>.Rejected>(_acceptor.OnAccept(Epoch, Low, RegisterValue.Absent, stored, out _));
}
