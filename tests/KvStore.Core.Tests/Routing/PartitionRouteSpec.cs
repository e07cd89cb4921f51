using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Routing;

/// <summary>Tests an origin's route to a partition with the primaries A, B and C. Each step clears the earlier effects.</summary>
public sealed class PartitionRouteSpec
{
    private static readonly Term OfA = new(1, A);
    private static readonly Term OfB = new(2, B);

    private readonly PartitionRoute _route = new();
    private readonly List<RouteEffect> _effects = [];
    private PartitionView _view = new(Settled(), AllReachable, _ => false, TimeSpan.FromSeconds(10));

    [Fact]
    public void Calls_wait_for_one_lookup_and_are_then_sent_in_order_in_the_leaders_term()
    {
        var first = Call();
        Assert.Equal(new RouteEffect.Lookup(A, A, Term.None.Above()), Assert.Single(_effects));
        var second = Call();
        Assert.Equal((0, 2, true), (_effects.Count, _route.Waiting, _route.NeedsTick));
        Leads(OfA);
        Assert.Equal([first, second], Sent());
        Assert.Equal((OfA, A, false), (first.Term, first.Via, _route.NeedsTick));
    }

    [Fact]
    public void A_route_is_full_only_while_many_calls_are_open_and_one_is_old()
    {
        InFlightAtA();
        var calls = Enumerable.Range(0, PartitionRoute.MaxStalledCalls).Select(_ => Call()).ToList();
        Assert.False(IsFullAfter(0.5));
        Assert.True(IsFullAfter(1));
        calls.ForEach(call => call.TryEndAttempt(1));
        Assert.False(IsFullAfter(1));

        bool IsFullAfter(double seconds)
        {
            Tick(seconds);
            return _route.IsFullSince(_view.Now - TimeSpan.FromSeconds(1), _view.Now);
        }
    }

    [Fact]
    public void A_known_leader_costs_no_lookup()
    {
        InFlightAtA();
        var call = Call();
        Assert.Equal(new RouteEffect.Send(call), Assert.Single(_effects));
    }

    [Fact]
    public void A_route_without_recent_calls_starts_no_election()
    {
        Assert.True(InFlightAtA().TryEndAttempt(1));
        Tick(PartitionRoute.ActiveFor.TotalSeconds);
        Slow(A);
        Assert.Equal((0, false), (_effects.Count, _route.NeedsTick));
    }

    [Fact]
    public void A_route_with_a_recent_call_replaces_a_slow_leader_after_a_delay_and_before_the_next_call()
    {
        Assert.True(InFlightAtA().TryEndAttempt(1));
        Slow(A);
        Assert.Equal((0, true), (_effects.Count, _route.NeedsTick));
        Tick(PartitionRoute.IdleLookupDelay.TotalSeconds);
        Assert.Equal([B], Candidates());
        Tick(seconds: 0.5);
        Assert.Empty(_effects);
        Leads(OfB);
        Assert.Equal((false, B), (_route.NeedsTick, Call().Via));
    }

    [Fact]
    public void A_new_call_does_not_wait_for_the_delay_of_an_idle_route()
    {
        Assert.True(InFlightAtA().TryEndAttempt(1));
        Slow(A);
        Call();
        Assert.Equal([B], Candidates());
    }

    [Fact]
    public void If_no_voter_finds_the_leader_healthy_and_the_candidate_loses_the_next_primary_is_asked()
    {
        var stuck = InFlightAtA();
        Slow(A);
        Result(B, B, new ElectionResult(Candidacy.Outvoted, OfA, Relay: A));
        Assert.Equal([C], Candidates());
        Leads(new Term(2, C));
        Assert.Equal([stuck], Sent());
        Assert.Equal(C, stuck.Via);
    }

    [Fact]
    public void A_slow_leader_keeps_its_attempts_and_gets_new_ones_until_there_is_another_route()
    {
        var stuck = InFlightAtA();
        Slow(A);
        Assert.Equal(new RouteEffect.Lookup(B, B, OfA), Assert.Single(_effects));
        Tick(seconds: 1);
        Assert.Empty(Sent());
        Assert.Equal((true, A), (stuck.IsOpen(1), Call().Via));
    }

    [Fact]
    public void A_stuck_attempt_is_repeated_once_at_the_new_leader_and_its_late_reply_is_ignored()
    {
        var stuck = InFlightAtA();
        Slow(A);
        Leads(OfB);
        Assert.Equal([stuck], Sent());
        Assert.Equal((OfB, B, A), (stuck.Term, stuck.Via, Assert.Single(stuck.EarlierLeaders)));
        Leads(OfB);
        Assert.Empty(Sent());
        Assert.False(stuck.TryEndAttempt(1));
        Assert.True(stuck.TryEndAttempt(2));
    }

    [Fact]
    public void Attempts_that_were_answered_have_expired_or_must_not_overlap_are_not_repeated()
    {
        var exclusive = InFlightAtA(concurrent: false);
        Assert.True(Call().TryEndAttempt(1));
        Call(seconds: 1);
        Slow(A);
        Tick(seconds: 1);
        Leads(OfB);
        Assert.Empty(Sent());
        Assert.True(exclusive.IsOpen(1));
    }

    [Theory]
    [InlineData(true, 0.9, false)]
    [InlineData(true, 1.1, true)]
    [InlineData(false, 0, true)]
    public void A_command_stays_at_a_slow_leader_while_new_primaries_cannot_prove_its_outcome(
        bool needsProof, double secondsAfterChange, bool isRepeated)
    {
        _route.OnPrimariesChanged(_view.Now);
        Tick(secondsAfterChange);
        var call = Call(needsProof: needsProof);
        Leads(OfA);
        Slow(A);
        Leads(OfB);
        Assert.Equal((isRepeated, isRepeated ? B : A), (call.MayHaveRun, call.Via));
        Assert.Equal(B, Call(needsProof: needsProof).Via);
    }

    [Fact]
    public void A_command_from_before_a_change_of_primaries_is_repeated_only_when_its_leader_is_unreachable()
    {
        var call = Call(needsProof: true);
        Leads(OfA);
        _route.OnPrimariesChanged(_view.Now);
        Tick(seconds: 2);
        Slow(A);
        Leads(OfB);
        Assert.Empty(Sent());
        _view = _view with { IsRoutable = node => node != A };
        _route.OnAvailabilityChanged(_view, Cleared());
        Assert.Equal([call], Sent());
    }

    [Fact]
    public void When_leadership_returns_the_attempts_at_the_healthy_leader_finish_there()
    {
        Slow(A);
        var call = Call();
        Leads(OfB);
        Slow();
        Assert.Equal(new RouteEffect.Lookup(A, A, OfB), Assert.Single(_effects));
        Leads(new Term(3, A));
        Assert.Empty(Sent());
        Assert.Equal((true, A), (call.IsOpen(1), Call().Via));
    }

    [Fact]
    public void If_all_primaries_are_slow_the_leader_stays_and_nothing_is_repeated()
    {
        Slow(A);
        var call = Call();
        Leads(OfB);
        Slow(A, B, C);
        Assert.Equal((0, true, false), (_effects.Count, call.IsOpen(1), _route.NeedsTick));
    }

    [Fact]
    public void A_call_that_a_deposed_leader_refuses_waits_for_a_higher_term_and_is_not_a_repeat()
    {
        var call = InFlightAtA();
        Fail(call, AttemptFailure.NotLeader);
        Assert.Equal(new RouteEffect.Lookup(A, A, OfA.Above()), Assert.Single(_effects));
        Leads(new Term(3, A));
        Assert.Equal([call], Sent());
        Assert.False(call.MayHaveRun);
    }

    [Fact]
    public void After_an_unknown_outcome_the_call_is_never_sent_in_the_same_term()
    {
        var call = InFlightAtA();
        Fail(call, AttemptFailure.Interrupted);
        Assert.Empty(Sent());
        Leads(OfA);
        Assert.Empty(Sent());
        Leads(new Term(3, A));
        Assert.Equal((new Term(3, A), A), (call.Term, Assert.Single(call.EarlierLeaders)));
    }

    [Fact]
    public void A_late_refusal_or_lookup_result_of_an_old_term_does_not_disturb_the_new_route()
    {
        var call = InFlightAtA(concurrent: false);
        Slow(A);
        Leads(OfB);
        Leads(OfA);
        Fail(call, AttemptFailure.NotLeader);
        Assert.Equal(new RouteEffect.Send(call), Assert.Single(_effects));
        Assert.Equal(OfB, call.Term);
    }

    [Fact]
    public void A_leader_that_the_others_keep_is_reached_through_the_relay()
    {
        Slow(A);
        var call = Call();
        Result(B, B, new ElectionResult(Candidacy.Outvoted, OfA, Relay: C));
        Assert.Equal(new RouteEffect.Lookup(A, C, Term.None.Above()), Assert.Single(_effects));
        Leads(OfA, via: C);
        Assert.Equal((OfA, C), (call.Term, call.Via));
        Result(B, B, new ElectionResult(Candidacy.Outvoted, OfA, Relay: C));
        Assert.Equal((0, true), (_effects.Count, call.IsOpen(1)));
    }

    [Fact]
    public void An_attempt_that_is_stuck_on_the_direct_link_is_relayed_only_in_a_higher_term()
    {
        var stuck = InFlightAtA();
        Slow(A);
        Leads(OfA, via: C);
        Assert.Equal(new RouteEffect.Lookup(B, B, OfA.Above()), Assert.Single(_effects));
        Leads(new Term(3, A), via: C);
        Assert.Equal((new Term(3, A), C, true), (stuck.Term, stuck.Via, stuck.MayHaveRun));
    }

    [Fact]
    public void A_late_reply_ends_a_call_that_waits_for_its_repetition()
    {
        var stuck = InFlightAtA();
        Slow(A);
        Leads(OfA, via: C);

        Assert.True(stuck.TryAnswerLate(attempt: 1));
        Assert.False(stuck.TryAnswerLate(attempt: 1));

        Leads(new Term(3, A), via: C);
        Assert.Empty(Sent());
        Assert.Equal(0, _route.Waiting);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_late_reply_does_not_end_a_call_that_has_been_repeated_or_has_failed(bool isRepeated)
    {
        var stuck = InFlightAtA();
        Slow(A);
        Leads(OfA, via: C);

        if (isRepeated) Leads(new Term(3, A), via: C);
        else Tick(seconds: 600);

        Assert.False(stuck.TryAnswerLate(attempt: 1));
    }

    [Fact]
    public void Only_the_referral_of_the_preferred_candidate_is_followed()
    {
        Call();
        Result(C, C, new ElectionResult(Candidacy.Outvoted, OfB, Relay: A));
        Assert.Empty(_effects);
        Result(A, A, new ElectionResult(Candidacy.Outvoted, OfB, Relay: C));
        Assert.Equal(new RouteEffect.Lookup(B, B, Term.None.Above()), Assert.Single(_effects));
    }

    [Fact]
    public void A_candidate_that_declines_is_skipped_for_a_second()
    {
        Call();
        Result(A, A, new ElectionResult(Candidacy.Declined));
        Assert.Equal([B], Candidates());
        Tick(seconds: 1);
        Assert.Equal([A], Candidates());
    }

    [Fact]
    public void After_a_change_of_primaries_the_new_first_primary_is_asked_to_lead()
    {
        InFlightAtA();
        _view = _view with { PreferenceList = Few(2, MovePhase.None, [D, B, C], [D, B, C]) };
        Call();
        Assert.Equal([D], Candidates());
    }

    [Fact]
    public void A_side_without_a_majority_handles_its_calls_without_a_term()
    {
        var waiting = Call();
        _view = _view with { IsRoutable = Without(A, B) };
        var next = Call();
        Assert.Equal((0, true), (_effects.Count, _route.NeedsTick));
        Tick(PartitionRoute.ReconnectGrace.TotalSeconds);
        Assert.Equal([new RouteEffect.NoLeader(waiting), new RouteEffect.NoLeader(next)], _effects);
        Assert.False(_route.NeedsTick);
        Assert.Equal(new RouteEffect.NoLeader(Call()), Assert.Single(_effects));
    }

    [Fact]
    public void An_interrupted_call_waits_for_a_leader_while_the_candidates_decline_but_are_reachable()
    {
        var call = InFlightAtA();
        Fail(call, AttemptFailure.Interrupted);
        foreach (var candidate in new[] { A, B, C }) Result(candidate, candidate, new ElectionResult(Candidacy.Declined));
        Tick(PartitionRoute.ReconnectGrace.TotalSeconds);
        Assert.Equal((0, true), (_effects.Count, _route.NeedsTick));

        Tick(seconds: 1);
        Assert.Equal([A], Candidates());
        Leads(new Term(2, A));
        Assert.Equal([call], Sent());
    }

    [Fact]
    public void An_interrupted_call_does_not_wait_on_a_side_without_a_majority()
    {
        var call = InFlightAtA();
        _view = _view with { IsRoutable = Without(A, B) };
        Fail(call, AttemptFailure.Interrupted);
        Tick(PartitionRoute.ReconnectGrace.TotalSeconds);
        Assert.Equal(new RouteEffect.NoLeader(call), Assert.Single(_effects));
    }

    [Fact]
    public void A_route_that_was_idle_since_an_outage_waits_for_a_reconnect_again()
    {
        _view = _view with { IsRoutable = Without(C) };
        for (var outage = 0; outage < 2; outage++)
        {
            var call = Call();
            Result(A, A, new ElectionResult(Candidacy.Declined));
            Result(B, B, new ElectionResult(Candidacy.Declined));
            Assert.Empty(_effects);
            Tick(PartitionRoute.ReconnectGrace.TotalSeconds);
            Assert.Equal(new RouteEffect.NoLeader(call), Assert.Single(_effects));
            Tick(seconds: 60);
        }
    }

    [Fact]
    public void Candidates_that_decline_during_a_reconnect_are_asked_again()
    {
        _view = _view with { IsRoutable = Without(C) };
        var call = Call();
        Result(A, A, new ElectionResult(Candidacy.Declined));
        Result(B, B, new ElectionResult(Candidacy.Declined));
        Assert.Empty(_effects);
        Tick(seconds: 0.04);
        Assert.Equal([A], Candidates());
        Leads(OfA);
        Assert.Equal([call], Sent());
    }

    [Fact]
    public void A_waiting_call_fails_at_its_deadline_and_is_not_sent_afterwards()
    {
        var call = Call(seconds: 1);
        Tick(seconds: 0.9);
        Assert.Equal(1, _route.Waiting);
        _view = _view with { Now = call.Deadline };
        Leads(OfA);
        Assert.Equal(new RouteEffect.Fail(call), Assert.Single(_effects));
    }

    [Fact]
    public void An_attempt_that_fails_after_the_deadline_is_not_repeated()
    {
        var call = InFlightAtA();
        _view = _view with { Now = call.Deadline };
        Fail(call, AttemptFailure.Unavailable);
        Assert.Equal(new RouteEffect.Fail(call), Assert.Single(_effects));
    }

    [Fact]
    public void A_temporary_refusal_is_retried_in_the_same_term_at_once_and_then_after_a_pause()
    {
        var call = InFlightAtA();
        Fail(call, AttemptFailure.Unavailable);
        Assert.Equal([call], Sent());
        Fail(call, AttemptFailure.Unavailable);
        Assert.Equal((0, true), (_effects.Count, _route.NeedsTick));
        Tick(seconds: 0.04);
        Assert.Equal((3, OfA, false), (call.Attempts, call.Term, call.MayHaveRun));
    }

    [Fact]
    public void A_call_that_is_always_refused_as_busy_fails_before_its_deadline()
    {
        var call = InFlightAtA();
        for (var i = 1; i < PartitionRoute.MaxBusyAttempts; i++)
        {
            Fail(call, AttemptFailure.Busy);
            Tick(seconds: 0.1);
        }
        Fail(call, AttemptFailure.Busy);
        Assert.Equal(new RouteEffect.Fail(call), Assert.Single(_effects));
    }

    [Fact]
    public void Unanswered_lookups_slow_down_to_one_a_second_until_availability_changes()
    {
        Call(seconds: 60);
        var lookups = new int[10];
        for (var tick = 0; tick < 250; tick++)
        {
            Tick(seconds: 0.04);
            lookups[tick / 25] += Candidates().Count;
        }
        Assert.InRange(lookups[0], 6, 10);
        Assert.Equal([1, 1, 1], lookups[^3..]);
        Slow(A);
        Assert.Equal([B], Candidates());
    }

    [Fact]
    public void No_call_is_sent_to_a_leader_that_has_declined()
    {
        InFlightAtA();
        Result(A, A, new ElectionResult(Candidacy.Declined));

        Call();

        Assert.Empty(Sent());
    }

    [Fact]
    public void Only_the_first_refusal_of_a_candidate_causes_a_lookup_at_once()
    {
        Call();

        Result(A, A, new ElectionResult(Candidacy.Declined));
        Assert.Equal([B], Candidates());

        Result(A, A, new ElectionResult(Candidacy.Declined));
        Assert.Empty(Candidates());
    }

    [Fact]
    public void A_late_result_over_a_bad_link_does_not_replace_the_relay()
    {
        Slow(A);
        Leads(OfA, via: C);

        Leads(OfA, via: A);

        Assert.Equal(C, Call().Via);
    }

    [Fact]
    public void An_attempt_at_a_slow_former_leader_stays_open_while_there_is_no_other_route()
    {
        var call = InFlightAtA();
        Leads(OfB);
        Fail(Call(), AttemptFailure.NotLeader);

        Slow(A);

        Assert.True(call.IsOpen(call.Attempts));
    }

    private TestCall InFlightAtA(bool concurrent = true)
    {
        var call = Call(concurrent: concurrent);
        Leads(OfA);
        return call;
    }

    private TestCall Call(int seconds = 5, bool concurrent = true, bool needsProof = false)
    {
        var call = new TestCall(_view.Now, TimeSpan.FromSeconds(seconds), needsProof) { AllowsConcurrentAttempts = concurrent };
        _route.OnCall(call, _view, Cleared());
        return call;
    }

    private void Leads(Term term, NodeId? via = null) =>
        Result(term.Leader, via ?? term.Leader, new ElectionResult(Candidacy.Leads, term));

    private void Result(NodeId candidate, NodeId via, ElectionResult result) =>
        _route.OnLookupResult(candidate, via, result, _view, Cleared());

    private void Fail(RoutedCall call, AttemptFailure failure)
    {
        Assert.True(call.TryEndAttempt(call.Attempts));
        _route.OnAttemptFailed(call, failure, _view, Cleared());
    }

    private void Slow(params NodeId[] nodes)
    {
        _view = _view with { IsSlow = node => nodes.Contains(node) };
        _route.OnAvailabilityChanged(_view, Cleared());
    }

    private void Tick(double seconds)
    {
        _view = _view with { Now = _view.Now + TimeSpan.FromSeconds(seconds) };
        _route.OnTick(_view, Cleared());
    }

    private List<RouteEffect> Cleared()
    {
        _effects.Clear();
        return _effects;
    }

    private List<RoutedCall> Sent() => [.. _effects.OfType<RouteEffect.Send>().Select(send => send.Call)];

    private List<NodeId> Candidates() => [.. _effects.OfType<RouteEffect.Lookup>().Select(lookup => lookup.Candidate)];

    private sealed class TestCall(TimeSpan now, TimeSpan timeout, bool needsProof) : RoutedCall(now, now + timeout)
    {
        public override bool NeedsProof => needsProof;
    }
}
