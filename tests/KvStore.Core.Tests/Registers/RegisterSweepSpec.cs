using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Registers;

/// <summary>Tests the steps by which a register is removed.</summary>
public sealed class RegisterSweepSpec
{
    private const long Now = 5_000_000;
    private static readonly long Window = (long)RegisterRequestHistory.Window.TotalMilliseconds;
    private static readonly PreferenceList List = Rings.Of(3, partitions: 64).PreferenceList(new PartitionId(0), 3);
    private static readonly RegisterValue Written = RegisterValue.Absent.With(new byte[1], new RequestId(1, 1));

    private readonly BallotSource _ballots = new(Rings.Node(1), 1);

    [Fact]
    public void An_expired_value_is_deleted_first_and_forgotten_when_no_repetition_can_come()
    {
        var value = Written with { ExpiresAt = Now };
        Assert.Equal((value, false), Sweep(value, Now - 1));
        var (tombstone, isForgotten) = Sweep(value, Now);
        Assert.Equal((false, 2ul, false), (tombstone.Data.HasValue, tombstone.Version, isForgotten));
        Assert.Equal((tombstone, false), Sweep(tombstone, Now + Window - 1));
        Assert.Equal((RegisterValue.Blank(2), true), Sweep(tombstone, Now + Window));
    }

    [Fact]
    public void A_tombstone_of_an_earlier_release_is_timed_from_its_first_sweep()
    {
        var (dated, isForgotten) = Sweep(Written.With(null, new RequestId(1, 2)), Now);
        Assert.Equal((2ul, Now + Window, false), (dated.Version, RegisterSweep.DueAt(dated), isForgotten));
        Assert.Contains(dated.Recent, recent => recent.Id == new RequestId(1, 2));
    }

    [Fact]
    public void A_promise_that_no_value_followed_is_forgotten() => Assert.Equal((RegisterValue.Absent, true), Sweep(null, Now));

    [Fact]
    public void A_promise_made_after_the_blank_value_still_holds_when_the_key_is_forgotten()
    {
        var (blank, between, promised) = (NextBallot(), NextBallot(), NextBallot());
        var acceptor = new RegisterReplica(List.Epoch);
        acceptor.OnForget(
            List.Epoch, blank, new AcceptorState<RegisterValue>(promised, blank, RegisterValue.Blank(7)), out var forgotten);
        Assert.Equal(new RegisterFloor(promised, 7), acceptor.Floor);
        Assert.IsType<AcceptorReply<RegisterValue>.Rejected>(
            acceptor.OnAccept(List.Epoch, between, Written, forgotten, out var after));
        Assert.Same(AcceptorState<RegisterValue>.Empty, after);
    }

    private Ballot NextBallot() => _ballots.Next(List.Epoch, Ballot.None);

    private (RegisterValue Left, bool IsForgotten) Sweep(RegisterValue? found, long wall)
    {
        var (at, sweep) = (found is null ? Ballot.None : NextBallot(), new RegisterSweep(List, _ballots));
        var ballot = Assert.IsType<SweepStep.Prepare>(sweep.Begin(at)).Ballot;
        var accept = Assert.IsType<SweepStep.Accept>(AllSay(new AcceptorReply<RegisterValue>.Promised(ballot, at, found)));
        return (accept.Value, AllSay(new AcceptorReply<RegisterValue>.Accepted(ballot)) is SweepStep.Forget);

        SweepStep? AllSay(AcceptorReply<RegisterValue> reply) =>
            List.Primaries.Select(voter => sweep.OnReply(voter, reply, wall)).SingleOrDefault(step => step is not null);
    }
}
