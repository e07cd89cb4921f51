using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Registers;

/// <summary>Tests lost rounds and repeated requests. Each command runs on a new leader, so it begins with phase 1.</summary>
public sealed class RegisterRetrySpec
{
    private readonly Dictionary<NodeId, AcceptorState<RegisterValue>> _acceptors = new[] { A, B, C }
        .ToDictionary(node => node, _ => AcceptorState<RegisterValue>.Empty);

    /// <summary>A shared source, so that a later round has a higher ballot.</summary>
    private readonly BallotSource _ballots = new(A, start: 1);

    private TimeSpan _now;

    private LeaderTime Time => new(_now, Wall: 1_000, Random: 0);

    [Fact]
    public void A_change_that_another_has_carried_through_and_changed_again_is_told_as_it_was()
    {
        var slow = Start(Swap(new RegisterExpectation.HasVersion(0), "slow"), request: 1);
        Deliver(slow);
        AcceptWithoutReply(slow, A);
        Assert.Equal(2u, Done(Start(Put("fast"), request: 2)).Version);

        NextRound(slow);
        var done = Done(slow);
        Assert.Equal((1u, 1u, "slow"), (done.Version, done.Value.Version, Text(done.Value)));
    }

    /// <summary>The value may have been chosen. Later rounds find out, if the other acceptors return in time.</summary>
    [Fact]
    public void Once_a_value_is_proposed_it_goes_on_though_no_majority_can_be_reached_any_more()
    {
        var isAlone = false;
        var put = Start(Put("v"), request: 1, reachable: node => node == A || !isAlone);
        Deliver(put);
        isAlone = true;
        Tick(put, seconds: 1);
        Assert.Null(put.Outcome);
        isAlone = false;
        Assert.Equal(1u, Done(put).Version);
    }

    /// <summary>
    /// An epoch that changes a bucket or moves another partition is not fenced, so no acceptor reports its predecessor as stale.
    /// </summary>
    [Fact]
    public void What_a_ballot_of_a_newer_ring_rejects_goes_on_with_that_ring()
    {
        Assert.Equal(1u, Done(Start(Put("theirs"), request: 1, epoch: 2)).Version);

        var put = Start(Put("mine"), request: 2);
        var refresh = new RegisterLeaderEffect.RefreshRing(A, new RingEpoch(1, 2));
        // One rejection is enough: the other acceptors may be down, in which case the round is never lost.
        Deliver(put, A);
        Assert.Equal(refresh, put.Effects[^1]);
        Deliver(put, B);
        Assert.Single(put.Effects.OfType<RegisterLeaderEffect.RefreshRing>());

        put.Leader.OnPreferenceList(Settled(epoch: 2), isEmptied: false, Time, put.Effects);
        Assert.Equal(2u, Done(put).Version);
    }

    [Fact]
    public void A_repetition_makes_its_change_only_where_the_register_remembers_far_enough_back()
    {
        Assert.Equal(1u, Done(Start(Put("mine"), request: 1)).Version);
        Assert.Equal(2u, Done(Start(Put("mine"), request: 2, isRepeat: true)).Version);
        for (var i = 3u; i <= RegisterValue.MaxRecent; i++) Done(Start(Put("later"), request: i));
        Assert.Equal(1u, Done(Start(Put("mine"), request: 1, isRepeat: true)).Version);
        Done(Start(Put("later"), request: RegisterValue.MaxRecent + 1));

        var repeated = Start(Put("mine"), request: 1, isRepeat: true);
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince), Finish(repeated));

        // The register has not changed since, so this request has not changed it either.
        var swap = Swap(new RegisterExpectation.HasVersion(RegisterValue.MaxRecent + 1), "mine");
        Assert.Equal(RegisterValue.MaxRecent + 2u, Done(Start(swap, request: 100, isRepeat: true)).Version);
    }

    [Fact]
    public void Of_a_repetition_nobody_says_that_it_is_not_done()
    {
        var put = Start(Put("v"), request: 1, reachable: node => node == A, isRepeat: true);
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.NoMajority), put.Outcome);
        var get = Start(new RegisterCommand.Get(), request: 2, reachable: node => node == A, isRepeat: true);
        Assert.Equal(new RegisterOutcome.NotDone(RegisterFailure.NoMajority), get.Outcome);
    }

    /// <summary>
    /// An acceptor may hold the previous attempt's proposal. Replying without a second phase would leave it there.
    /// </summary>
    [Fact]
    public void A_repeated_change_that_finds_nothing_to_do_has_that_chosen_before_it_says_so()
    {
        var delete = Start(new RegisterCommand.Delete(), request: 1, isRepeat: true);
        Deliver(delete);
        Assert.Equal(3, Assert.IsType<RegisterLeaderEffect.Accept>(delete.Effects[^1]).To.Length);
    }

    [Fact]
    public void What_busy_acceptors_kept_from_being_proposed_is_not_done_and_what_was_proposed_is_unknown()
    {
        var (waiting, proposed) = (Start(Put("v"), request: 1), Start(Put("v"), request: 2));
        Deliver(proposed);
        foreach (var put in new[] { waiting, proposed })
        {
            Refuse(put);
            Assert.Null(put.Outcome);
            Tick(put, seconds: 5);
        }

        Assert.Equal(new RegisterOutcome.NotDone(RegisterFailure.NoMajority), waiting.Outcome);
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.NoMajority), proposed.Outcome);
    }

    /// <summary>
    /// A round was lost after one acceptor had accepted its proposal, and the next round finds a majority that never saw it.
    /// Without a second phase, a later round could reach that acceptor and get the change chosen after all.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_change_proposed_in_a_lost_round_is_not_called_needless_while_it_may_be_chosen_yet(bool isDelete)
    {
        if (!isDelete) Done(Start(Put("theirs"), request: 1));
        var other = Start(isDelete ? Put("theirs") : new RegisterCommand.Delete(), request: 2);
        Deliver(other);
        AcceptWithoutReply(other, C);

        // The first round: A and C promise, C alone accepts.
        var mine = Start(isDelete ? new RegisterCommand.Delete() : Swap(new RegisterExpectation.IsAbsent(), "mine"), request: 3);
        Deliver(mine, A, C);
        AcceptWithoutReply(mine, C);

        // The second round: A and B promise, and hold the same value.
        NextRound(mine);
        var outcome = Finish(mine, A, B);
        var told = outcome is RegisterOutcome.Mismatch mismatch ? mismatch.Value : ((RegisterOutcome.Done)outcome).Value;

        var probe = Start(Swap(new RegisterExpectation.HasVersion(99), "never"), request: 4);
        var found = Assert.IsType<RegisterOutcome.Mismatch>(Finish(probe, A, C)).Value;
        Assert.Equal(isDelete ? 0u : 1u, found.Version);
        Assert.Equal(isDelete ? null : "theirs", Text(found));
        Assert.Equal((found.Version, Text(found)), (told.Version, Text(told)));
    }

    [Fact]
    public void A_second_proposal_may_have_a_lower_version_and_is_looked_for_as_far_back()
    {
        var other = Start(Put("theirs"), request: 1);
        Deliver(other);
        AcceptWithoutReply(other, C);

        // No acceptor accepts version 2. Then A and B accept version 1, but do not reply.
        var mine = Start(Put("mine"), request: 2);
        Deliver(mine, A, C);
        NextRound(mine);
        Deliver(mine, A, B);
        AcceptWithoutReply(mine, A, B);

        for (var i = 0ul; i < RegisterValue.MaxRecent; i++) Finish(Start(Put("later"), request: 3 + i), A, B);
        NextRound(mine);
        Assert.Equal(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince), Finish(mine));
    }

    private static RegisterCommand.Put Put(string value) => new(Encoding.UTF8.GetBytes(value));

    private static RegisterCommand.CompareAndSet Swap(RegisterExpectation expected, string value) =>
        new(expected, Encoding.UTF8.GetBytes(value));

    private static string? Text(RegisterValue value) => value.Data is { } data ? Encoding.UTF8.GetString(data.Span) : null;

    private Attempt Start(
        RegisterCommand command, ulong request, Func<NodeId, bool>? reachable = null, bool isRepeat = false, ulong epoch = 1)
    {
        var leader = new RegisterLeader(_ballots, new RegisterOptions()) { IsReachable = reachable ?? (_ => true) };
        var attempt = new Attempt(leader, []);
        var pending = new RegisterRequest(new RequestId(1, request), command, _now + TimeSpan.FromSeconds(5))
        {
            IsRepeat = isRepeat,
        };
        leader.Add(pending, Settled(epoch), Time, attempt.Effects);
        return attempt;
    }

    private void Tick(Attempt attempt, int seconds)
    {
        _now += TimeSpan.FromSeconds(seconds);
        attempt.Leader.OnTick(Time, attempt.Effects);
    }

    private void Refuse(Attempt attempt)
    {
        foreach (var node in _acceptors.Keys) attempt.Leader.OnRefused(node, Time, attempt.Effects);
    }

    /// <summary>Every acceptor refuses the current round, and the next one begins.</summary>
    private void NextRound(Attempt attempt)
    {
        Refuse(attempt);
        Tick(attempt, seconds: 1);
    }

    /// <summary>Delivers the latest message to the given acceptors, or to all, and their replies to the leader.</summary>
    private void Deliver(Attempt attempt, params NodeId[] only)
    {
        var message = attempt.Effects.Last(effect => effect is RegisterLeaderEffect.Prepare or RegisterLeaderEffect.Accept);
        foreach (var node in only is [] ? [A, B, C] : only)
            attempt.Leader.OnReply(node, Vote(node, message), Time, attempt.Effects);
    }

    private void AcceptWithoutReply(Attempt attempt, params NodeId[] nodes)
    {
        foreach (var node in nodes) Vote(node, Assert.IsType<RegisterLeaderEffect.Accept>(attempt.Effects[^1]));
    }

    private AcceptorReply<RegisterValue> Vote(NodeId node, RegisterLeaderEffect message)
    {
        var reply = message is RegisterLeaderEffect.Accept accept
            ? _acceptors[node].OnAccept(accept.Ballot, accept.Value, out var next, accept.Next)
            : _acceptors[node].OnPrepare(((RegisterLeaderEffect.Prepare)message).Ballot, out next);
        _acceptors[node] = next;
        return reply;
    }

    /// <summary>Runs phase 1, and phase 2 if it is needed, with the given acceptors or with all.</summary>
    private RegisterOutcome Finish(Attempt attempt, params NodeId[] only)
    {
        Deliver(attempt, only);
        if (attempt.Outcome is null) Deliver(attempt, only);
        return Assert.IsAssignableFrom<RegisterOutcome>(attempt.Outcome);
    }

    private RegisterOutcome.Done Done(Attempt attempt) => Assert.IsType<RegisterOutcome.Done>(Finish(attempt));

    private sealed record Attempt(RegisterLeader Leader, List<RegisterLeaderEffect> Effects)
    {
        public RegisterOutcome? Outcome => Effects.OfType<RegisterLeaderEffect.Reply>().SingleOrDefault()?.Result.ToOutcome();
    }
}
