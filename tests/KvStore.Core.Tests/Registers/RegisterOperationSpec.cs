using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Registers;

public sealed class RegisterOperationSpec
{
    private readonly Dictionary<NodeId, AcceptorState<RegisterValue>> _acceptors = new[] { A, B, C }
        .ToDictionary(node => node, _ => AcceptorState<RegisterValue>.Empty);

    /// <summary>A shared source, so that a later round has a higher ballot.</summary>
    private readonly BallotSource _ballots = new(A, start: 1);

    [Fact]
    public void A_change_that_another_proposer_completed_and_overwrote_reports_its_own_result()
    {
        var slow = Operation(new RegisterCommand.CompareAndSet(new RegisterExpectation.HasVersion(0), Bytes("slow")), request: 1);
        var effects = Started(slow);
        var accepts = Prepared(slow, effects);
        // One acceptor accepts the value, and its reply is lost.
        Accept(accepts[0]);

        var fast = Operation(new RegisterCommand.Put(Bytes("fast")), request: 2);
        Assert.Equal(2u, Finished(fast, Started(fast)).Version);

        var done = Finished(slow, NextRound(slow));
        Assert.Equal(1u, done.Version);
        Assert.Equal((1u, "slow"), (done.Value.Version, Encoding.UTF8.GetString(done.Value.Data!.Value.Span)));
        Assert.False(done.Value.HasApplied(new RequestId(1, 2), out _));
    }

    [Fact]
    public void Without_a_reachable_majority_a_request_fails_at_once_and_sends_nothing()
    {
        var effects = Started(Operation(new RegisterCommand.Put(Bytes("v")), request: 1, reachable: node => node == A));
        Assert.Equal(
            new RegisterOutcome.NotDone(RegisterFailure.NoMajority),
            Assert.Single(effects.OfType<RegisterEffect.Reply>()).Outcome);
        Assert.Empty(effects.OfType<RegisterEffect.SendPrepare>());

        Assert.Empty(Started(Operation(new RegisterCommand.Put(Bytes("v")), request: 2, reachable: node => node != C))
            .OfType<RegisterEffect.Reply>());
    }

    /// <summary>The value may have been chosen. Later rounds find out, if the other acceptors return in time.</summary>
    [Fact]
    public void Once_a_value_is_proposed_the_operation_continues_even_without_a_reachable_majority()
    {
        var isAlone = false;
        var operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 1, reachable: node => node == A || !isAlone);
        Prepared(operation, Started(operation));
        isAlone = true;
        var effects = new List<RegisterEffect>();
        operation.OnTimer(1, effects);
        Assert.Empty(effects.OfType<RegisterEffect.Reply>());
        isAlone = false;
        Assert.Equal(1u, Finished(operation, effects).Version);
    }

    /// <summary>
    /// An epoch that changes a bucket or moves another partition is not fenced, so no acceptor reports its predecessor as stale.
    /// </summary>
    [Fact]
    public void An_operation_rejected_by_a_ballot_of_a_newer_ring_continues_with_that_ring()
    {
        var rival = new RegisterOperation(
            Settled(epoch: 2), new RegisterCommand.Put(Bytes("theirs")), new RequestId(1, 1), TimeSpan.FromSeconds(5), _ballots,
            new RegisterOptions());
        Assert.Equal(1u, Done(rival).Version);

        var operation = Operation(new RegisterCommand.Put(Bytes("mine")), request: 2);
        var started = Started(operation);
        // One rejection is enough: the other acceptors may be down, in which case the round is never lost.
        Assert.Equal(new RegisterEffect.RefreshRing(A, new RingEpoch(1, 2)), Assert.Single(Prepared(operation, started, A)));
        Assert.Empty(Prepared(operation, started, B).OfType<RegisterEffect.RefreshRing>());

        var effects = new List<RegisterEffect>();
        operation.OnPlan(Settled(epoch: 2), effects);
        Assert.Equal(2u, Finished(operation, effects).Version);
    }

    [Fact]
    public void A_repeated_request_is_applied_only_where_the_register_remembers_far_enough_back()
    {
        var put = new RegisterCommand.Put(Bytes("mine"));
        Assert.Equal(1u, Done(Operation(put, request: 1)).Version);
        Assert.Equal(2u, Done(Operation(put, request: 2, isRepeat: true)).Version);
        for (var i = 3u; i <= RegisterValue.MaxRecent; i++) Done(Operation(new RegisterCommand.Put(Bytes("later")), request: i));
        Assert.Equal(1u, Done(Operation(put, request: 1, isRepeat: true)).Version);
        Done(Operation(new RegisterCommand.Put(Bytes("later")), request: RegisterValue.MaxRecent + 1));

        var repeated = Operation(put, request: 1, isRepeat: true);
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince), Outcome(repeated, Started(repeated)));

        // The register has not changed since, so this request has not changed it either.
        var swap = Swap(new RegisterExpectation.HasVersion(RegisterValue.MaxRecent + 1), "mine");
        Assert.Equal(RegisterValue.MaxRecent + 2u, Done(Operation(swap, request: 100, isRepeat: true)).Version);
    }

    [Fact]
    public void A_repeated_request_is_never_reported_as_not_done()
    {
        var put = Operation(new RegisterCommand.Put(Bytes("v")), request: 1, reachable: node => node == A, isRepeat: true);
        Assert.Equal(
            new RegisterOutcome.Unknown(RegisterFailure.NoMajority),
            Assert.Single(Started(put).OfType<RegisterEffect.Reply>()).Outcome);
        var get = Operation(new RegisterCommand.Get(), request: 2, reachable: node => node == A, isRepeat: true);
        Assert.Equal(
            new RegisterOutcome.NotDone(RegisterFailure.NoMajority),
            Assert.Single(Started(get).OfType<RegisterEffect.Reply>()).Outcome);
    }

    /// <summary>
    /// An acceptor may hold the previous attempt's proposal. Replying without a second phase would leave it there.
    /// </summary>
    [Fact]
    public void A_repeated_change_with_no_effect_still_runs_an_accept_round_before_it_replies()
    {
        var operation = Operation(new RegisterCommand.Delete(), request: 1, isRepeat: true);
        Assert.Equal(3, Prepared(operation, Started(operation)).OfType<RegisterEffect.SendAccept>().Count());
    }

    /// <summary>The first round's proposal may have been chosen, read, and then removed by the flush.</summary>
    [Fact]
    public void A_change_proposed_before_its_bucket_was_emptied_is_not_proposed_again()
    {
        var operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 1);
        Prepared(operation, Started(operation));
        var effects = new List<RegisterEffect>();
        operation.OnPlan(Settled(epoch: 2), effects, isEmptied: true);
        Assert.Equal([new RegisterEffect.Reply(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince))], effects);

        operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 2);
        Started(operation);
        effects.Clear();
        operation.OnPlan(Settled(epoch: 2), effects, isEmptied: true);
        Assert.Equal(3, effects.OfType<RegisterEffect.SendPrepare>().Count());
    }

    [Fact]
    public void Busy_acceptors_are_asked_again_after_a_short_pause_in_a_new_round()
    {
        var operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 1);
        Started(operation);
        var effects = new List<RegisterEffect>();
        operation.OnBusy(A, random: 0, effects);
        Assert.Empty(effects);
        operation.OnBusy(B, random: 0, effects);
        var pause = Assert.IsType<RegisterEffect.StartTimer>(Assert.Single(effects));
        Assert.True(pause.Delay < new RegisterOptions().RoundTimeout);
        operation.OnBusy(C, random: 0, effects);
        Assert.Single(effects);

        effects.Clear();
        operation.OnTimer(pause.Number, effects);
        Assert.Equal(1u, Finished(operation, effects).Version);
    }

    [Fact]
    public void With_busy_acceptors_a_change_is_not_done_if_never_proposed_and_unknown_otherwise()
    {
        var operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 1);
        Started(operation);
        Assert.Equal(new RegisterOutcome.NotDone(RegisterFailure.NoMajority), BusyToTheEnd(operation));

        operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 2);
        Prepared(operation, Started(operation));
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.NoMajority), BusyToTheEnd(operation));
    }

    /// <summary>Every acceptor refuses the latest request, and then the operation times out.</summary>
    private static RegisterOutcome BusyToTheEnd(RegisterOperation operation)
    {
        var effects = new List<RegisterEffect>();
        foreach (var node in new[] { A, B, C }) operation.OnBusy(node, random: 0, effects);
        Assert.Empty(effects.OfType<RegisterEffect.Reply>());
        operation.OnTimer(0, effects);
        return Assert.Single(effects.OfType<RegisterEffect.Reply>()).Outcome;
    }

    /// <summary>
    /// A round was lost after one acceptor had accepted its proposal, and the next round finds a majority that never saw it.
    /// Without a second phase, a later round could reach that acceptor and get the change chosen after all.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_change_proposed_in_a_lost_round_is_not_reported_as_a_no_op_while_it_may_be_chosen_yet(bool isDelete)
    {
        if (!isDelete) Done(Operation(new RegisterCommand.Put(Bytes("theirs")), request: 1));
        RegisterCommand foreign = isDelete ? new RegisterCommand.Put(Bytes("theirs")) : new RegisterCommand.Delete();
        RegisterCommand command = isDelete ? new RegisterCommand.Delete() : Swap(new RegisterExpectation.IsAbsent(), "mine");
        var other = Operation(foreign, request: 2);
        Accept(Prepared(other, Started(other)).OfType<RegisterEffect.SendAccept>().Single(accept => accept.To == C));

        // The first round: A and C promise, C alone accepts.
        var operation = Operation(command, request: 3);
        var accepts = Prepared(operation, Started(operation), A, C);
        Accept(accepts.OfType<RegisterEffect.SendAccept>().Single(accept => accept.To == C));
        var lost = new List<RegisterEffect>();
        foreach (var node in new[] { A, B }) operation.OnBusy(node, random: 0, lost);

        // The second round: A and B promise, and hold the same value.
        var effects = new List<RegisterEffect>();
        operation.OnTimer(lost.OfType<RegisterEffect.StartTimer>().Single().Number, effects);
        var outcome = Outcome(operation, effects, A, B);

        var found = Done(Operation(new RegisterCommand.Get(), request: 4), A, C);
        if (isDelete) Assert.Equal((0u, false), (found.Version, found.Value.Data.HasValue));
        else Assert.Equal((1u, "theirs"), (found.Version, Encoding.UTF8.GetString(found.Value.Data!.Value.Span)));
        Assert.Equal(
            found.Value, outcome is RegisterOutcome.Mismatch mismatch ? mismatch.Value : ((RegisterOutcome.Done)outcome).Value);
    }

    [Fact]
    public void A_second_proposal_may_have_a_lower_version_and_is_looked_for_as_far_back()
    {
        var other = Operation(new RegisterCommand.Put(Bytes("theirs")), request: 1);
        Accept(Prepared(other, Started(other)).OfType<RegisterEffect.SendAccept>().Single(accept => accept.To == C));

        // No acceptor accepts version 2. Then A and B accept version 1, but do not reply.
        var operation = Operation(new RegisterCommand.Put(Bytes("mine")), request: 2);
        Prepared(operation, Started(operation), A, C);
        var effects = NextRound(operation);
        foreach (var accept in Prepared(operation, effects, A, B).OfType<RegisterEffect.SendAccept>()
            .Where(accept => accept.To != C))
            Accept(accept);

        for (var i = 0ul; i < RegisterValue.MaxRecent; i++)
            Done(Operation(new RegisterCommand.Put(Bytes("later")), request: 3 + i), A, B);
        effects = NextRound(operation);
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince), Outcome(operation, effects));
    }

    [Fact]
    public void Replies_count_however_late_they_arrive()
    {
        var operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 1);
        var prepares = Started(operation);
        var repeated = new List<RegisterEffect>();
        operation.OnTimer(1, repeated);
        var accepts = Prepared(operation, prepares);
        Assert.Equal(3, accepts.OfType<RegisterEffect.SendAccept>().Count());
        // The acceptors reject the second copy of the prepare, which does not end the round.
        Assert.Empty(Prepared(operation, repeated));
        operation.OnTimer(1, []);

        var effects = new List<RegisterEffect>();
        foreach (var accept in accepts.OfType<RegisterEffect.SendAccept>())
            operation.OnReply(accept.To, Accept(accept), random: 0, effects);
        Assert.IsType<RegisterOutcome.Done>(Assert.Single(effects.OfType<RegisterEffect.Reply>()).Outcome);
    }

    [Fact]
    public void The_pause_after_slow_rounds_lost_to_a_rival_grows_beyond_the_usual_maximum()
    {
        var operation = Operation(new RegisterCommand.Put(Bytes("v")), request: 1);
        var (effects, pauses) = (Started(operation), new List<TimeSpan>());
        for (var round = 1; round <= 3; round++)
        {
            var ballot = effects.OfType<RegisterEffect.SendPrepare>().Last().Ballot;
            var rejected = new AcceptorReply<RegisterValue>.Rejected(ballot, ballot with { Node = B });
            operation.OnReply(A, rejected, (ulong)TimeSpan.FromMilliseconds(1900).Ticks, effects);
            operation.OnTimer(round, effects);
            pauses.Add(Assert.IsType<RegisterEffect.StartTimer>(effects[^1]).Delay);
            operation.OnTimer(round, effects);
        }

        Assert.InRange(pauses[0], TimeSpan.Zero, new RegisterOptions().BackoffMin);
        Assert.True(pauses[2] > new RegisterOptions().BackoffMax);
    }

    /// <summary>Every acceptor refuses the current round; returns the start of the next one.</summary>
    private static List<RegisterEffect> NextRound(RegisterOperation operation)
    {
        var (lost, effects) = (new List<RegisterEffect>(), new List<RegisterEffect>());
        foreach (var node in new[] { A, B, C }) operation.OnBusy(node, random: 0, lost);
        operation.OnTimer(lost.OfType<RegisterEffect.StartTimer>().Single().Number, effects);
        return effects;
    }

    private RegisterOperation Operation(
        RegisterCommand command, ulong request, Func<NodeId, bool>? reachable = null, bool isRepeat = false) => new(
        Settled(), command, new RequestId(1, request), TimeSpan.FromSeconds(5), _ballots, new RegisterOptions())
    {
        IsRepeat = isRepeat,
        IsReachable = reachable ?? (_ => true),
    };

    private static List<RegisterEffect> Started(RegisterOperation operation)
    {
        var effects = new List<RegisterEffect>();
        operation.Start(TimeSpan.Zero, effects);
        return effects;
    }

    /// <summary>
    /// Delivers the first phase to the given acceptors, or to all. Returns the requests of the second phase, or the reply.
    /// </summary>
    private List<RegisterEffect> Prepared(RegisterOperation operation, List<RegisterEffect> effects, params NodeId[] only)
    {
        var then = new List<RegisterEffect>();
        foreach (var prepare in effects.OfType<RegisterEffect.SendPrepare>()
            .Where(prepare => only is [] || only.Contains(prepare.To)))
        {
            var reply = _acceptors[prepare.To].OnPrepare(prepare.Ballot, out var next);
            _acceptors[prepare.To] = next;
            operation.OnReply(prepare.To, reply, random: 0, then);
        }
        return then;
    }

    /// <summary>Runs both phases with the given acceptors, or with all.</summary>
    private RegisterOutcome Outcome(RegisterOperation operation, List<RegisterEffect> effects, params NodeId[] only)
    {
        var then = Prepared(operation, effects, only);
        foreach (var accept in then.OfType<RegisterEffect.SendAccept>().Where(accept => only is [] || only.Contains(accept.To))
            .ToList())
            operation.OnReply(accept.To, Accept(accept), random: 0, then);
        return then.OfType<RegisterEffect.Reply>().Single().Outcome;
    }

    private RegisterOutcome.Done Finished(RegisterOperation operation, List<RegisterEffect> effects) =>
        Assert.IsType<RegisterOutcome.Done>(Outcome(operation, effects));

    private RegisterOutcome.Done Done(RegisterOperation operation, params NodeId[] only) =>
        Assert.IsType<RegisterOutcome.Done>(Outcome(operation, Started(operation), only));

    private AcceptorReply<RegisterValue> Accept(RegisterEffect effect)
    {
        var accept = (RegisterEffect.SendAccept)effect;
        var reply = _acceptors[accept.To].OnAccept(accept.Ballot, accept.Value, out var next);
        _acceptors[accept.To] = next;
        return reply;
    }

    private static RegisterCommand.CompareAndSet Swap(RegisterExpectation expected, string value) => new(expected, Bytes(value));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
