using KvStore.Core.Causality;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Elections;

/// <summary>Tests B's candidacy among the primaries A, B and C. Unless a test says otherwise, A leads in term 1.</summary>
public sealed class ElectionSpec
{
    private static readonly Term OfA = new(1, A);
    private static readonly Term OfB = new(2, B);

    private readonly List<ElectionEffect> _effects = [];
    private readonly Election _election = new(B);
    private PartitionView _view = new(Settled(), AllReachable, _ => false, TimeSpan.FromSeconds(10));

    [Fact]
    public void The_first_candidate_polls_and_then_wins_with_the_promises_of_a_majority()
    {
        LookUp();
        Assert.Equal([A, B, C], Polled());
        Vote(B, Term.None);
        Assert.Empty(Asked());
        Vote(C, Term.None);
        Assert.Equal([A, B, C], Asked());
        var term = new Term(1, B);
        Promise(term, B, B);
        Assert.Null(_election.Mandate);
        Promise(term, C);
        Assert.Equal(term, _election.Mandate!.Term);
        Assert.IsType<ElectionEffect.Won>(_effects[^2]);
        Assert.Equal(new ElectionResult(Candidacy.Leads, term), Assert.Single(Results()));
    }

    [Fact]
    public void A_candidate_needs_its_own_vote_and_its_own_promise()
    {
        LookUp();
        Vote(A, Term.None);
        Vote(C, Term.None);
        Assert.Empty(Asked());
        Vote(B, Term.None);
        Promise(new Term(1, B), A, C);
        Assert.Null(_election.Mandate);
    }

    [Fact]
    public void A_leader_answers_lookups_without_an_election()
    {
        Win();
        LookUp(OfB);
        Assert.Equal(new ElectionEffect.Reply(new ElectionResult(Candidacy.Leads, OfB)), Assert.Single(_effects));
    }

    [Fact]
    public void A_leader_that_finds_itself_slow_leads_until_a_successor_has_a_term()
    {
        Win();
        _view = _view with { IsSlow = _ => true };
        LookUp(OfB);
        Assert.Equal(new ElectionResult(Candidacy.Leads, OfB), Assert.Single(Results()));
    }

    [Fact]
    public void One_suspicion_deposes_no_leader_and_the_result_names_a_relay()
    {
        _view = _view with { IsSlow = node => node == A };
        LookUp();
        Vote(B, OfA, slow: A);
        Vote(C, OfA);
        Assert.Empty(Asked());
        Assert.Equal(new ElectionResult(Candidacy.Outvoted, OfA, Relay: C), Assert.Single(Results()));
    }

    [Fact]
    public void One_broken_link_deposes_no_leader()
    {
        _view = _view with { IsRoutable = Without(A) };
        LookUp();
        Assert.Equal([B, C], Polled());
        Vote(B, new PreVote(OfA, Unreachable: [A], Slow: []));
        Vote(C, OfA);
        Assert.Equal(new ElectionResult(Candidacy.Outvoted, OfA, Relay: C), Assert.Single(Results()));
    }

    [Fact]
    public void An_unreachable_leader_has_a_relay_even_if_that_finds_it_slow()
    {
        _view = _view with { IsRoutable = Without(A) };
        LookUp();
        Vote(B, new PreVote(OfA, Unreachable: [A], Slow: []));
        Vote(C, OfA, slow: [A, B]);
        Assert.Equal(new ElectionResult(Candidacy.Outvoted, OfA, Relay: C), Assert.Single(Results()));
    }

    [Fact]
    public void A_majority_that_finds_the_leader_slow_deposes_it_without_waiting_for_it()
    {
        LookUp();
        Vote(B, OfA, slow: A);
        Vote(C, OfA, slow: A);
        Assert.Equal([A, B, C], Asked());
        Promise(OfB, B, C);
        Assert.Equal(OfB, _election.Mandate!.Term);
    }

    [Fact]
    public void A_slow_leader_is_not_replaced_by_a_slow_candidate()
    {
        LookUp();
        foreach (var voter in new[] { A, B, C }) Vote(voter, OfA, slow: [A, B, C]);
        Assert.Empty(Asked());
        Assert.Equal(Candidacy.Outvoted, Assert.Single(Results()).Status);
    }

    [Fact]
    public void A_leader_that_finds_itself_slow_yields_and_is_not_awaited()
    {
        LookUp();
        Vote(B, OfA);
        Vote(A, OfA, slow: A);
        Assert.Equal([A, B, C], Asked());
    }

    [Fact]
    public void A_slow_leader_yields_to_a_candidate_that_it_suspects_only_while_its_disk_hangs()
    {
        LookUp();
        Vote(B, OfA, slow: A);
        Vote(A, OfA, slow: [A, B]);
        Assert.Empty(Asked());
        Vote(A, new PreVote(OfA, [], Slow: [A, B]) { IsDiskStalled = true });
        Assert.Equal([A, B, C], Asked());
    }

    [Fact]
    public void A_voter_whose_disk_hangs_deposes_only_an_unreachable_leader()
    {
        LookUp();
        Vote(B, OfA, slow: [A, C]);
        Vote(C, new PreVote(OfA, [], Slow: [A, C]) { IsDiskStalled = true });
        Assert.Empty(Asked());
        Vote(C, new PreVote(OfA, Unreachable: [A], Slow: [C]) { IsDiskStalled = true });
        Assert.Equal([A, B, C], Asked());
    }

    [Fact]
    public void A_voter_that_is_recovering_from_a_stall_deposes_a_slow_leader()
    {
        LookUp();
        Vote(B, OfA, slow: [A, C]);
        Vote(C, OfA, slow: [A, C]);
        Assert.Equal([A, B, C], Asked());
    }

    [Fact]
    public void A_candidate_that_loses_only_because_it_is_suspected_names_no_relay()
    {
        _view = _view with { IsSlow = node => node == A };
        LookUp();
        Vote(B, OfA, slow: A);
        Vote(C, OfA, slow: [A, B]);
        Assert.Equal(new ElectionResult(Candidacy.Outvoted, OfA, Relay: A), Assert.Single(Results()));
    }

    [Fact]
    public void A_healthy_leader_does_not_yield_to_a_later_primary()
    {
        LookUp();
        foreach (var voter in new[] { A, B, C }) Vote(voter, OfA);
        Assert.Equal(Candidacy.Outvoted, Assert.Single(Results()).Status);
    }

    [Fact]
    public void Leadership_returns_to_an_earlier_primary_and_the_incumbent_promises_first()
    {
        PollUnderC();
        Assert.Equal([C], Asked());
        Promise(OfB, C);
        Assert.Equal([C, A, B], Asked());
        Promise(OfB, B);
        Assert.Equal(OfB, _election.Mandate!.Term);
    }

    [Fact]
    public void An_incumbent_that_becomes_slow_before_it_promises_is_no_longer_awaited()
    {
        PollUnderC();
        _effects.Clear();
        _view = _view with { IsSlow = node => node == C };
        LookUp(afterSeconds: 0.12);
        Assert.Equal([A, B, C], Asked());
    }

    [Fact]
    public void Leadership_does_not_return_while_the_incumbent_finds_the_candidate_slow()
    {
        LookUp();
        Vote(A, new Term(1, C));
        Vote(B, new Term(1, C));
        Vote(C, new Term(1, C), slow: B);
        Assert.Equal(Candidacy.Outvoted, Assert.Single(Results()).Status);
    }

    /// <summary>It would yield again at once, and the two would alternate for as long as their views differ.</summary>
    [Fact]
    public void Leadership_does_not_return_while_the_candidate_finds_itself_slow()
    {
        LookUp();
        Vote(A, new Term(1, C));
        Vote(B, new Term(1, C), slow: B);
        Vote(C, new Term(1, C));
        Assert.Empty(Asked());
        Assert.Equal(Candidacy.Outvoted, Assert.Single(Results()).Status);
    }

    [Fact]
    public void A_leader_that_is_asked_for_a_higher_term_lets_its_own_writes_finish_first_and_revokes_the_old_term()
    {
        var old = Win();
        LookUp(OfB.Above());
        Vote(B, OfB);
        Vote(C, OfB);
        var (node, term) = Assert.Single(_effects.OfType<ElectionEffect.RequestPromise>());
        Assert.Equal((B, true, false), (node, term >= OfB.Above(), old.IsRevoked));
        Promise(term, B, C);
        Assert.Equal((term, true), (_election.Mandate!.Term, old.IsRevoked));
    }

    [Fact]
    public void A_restarted_leader_wins_a_new_term_and_does_not_resume_its_old_one()
    {
        LookUp();
        Vote(B, OfB);
        Vote(C, OfA);
        Promise(OfB, B, C);
        Assert.Null(_election.Mandate);
        Promise(new Term(3, B), B, C);
        Assert.Equal(new Term(3, B), _election.Mandate!.Term);
    }

    [Fact]
    public void A_higher_promise_ends_the_election_and_the_next_lookup_polls_again()
    {
        Propose();
        Promise(new Term(2, C), C);
        Promise(OfB, A, B);
        Assert.Null(_election.Mandate);
        _effects.Clear();
        LookUp();
        Assert.Equal([A, B, C], Polled());
    }

    [Fact]
    public void A_mandate_outlasts_a_new_ring_but_not_a_change_of_primaries()
    {
        var mandate = Win();
        Assert.True(mandate.IsValidFor(Settled(epoch: 2)));
        _view = _view with { PreferenceList = Moving(3, MovePhase.WriteBothReadOld) };
        Assert.False(mandate.IsValidFor(_view.PreferenceList));
        LookUp();
        Assert.Equal([A, B, C, D], Polled());
    }

    [Fact]
    public void Promises_do_not_count_after_a_change_of_primaries()
    {
        Propose();
        _view = _view with { PreferenceList = Moving(2, MovePhase.WriteBothReadOld) };
        Promise(OfB, A, B, C, D);
        Assert.Null(_election.Mandate);
    }

    [Fact]
    public void A_moving_partition_needs_a_majority_of_both_sets_of_primaries()
    {
        _view = _view with { PreferenceList = Moving(2, MovePhase.WriteBothReadOld) };
        Propose();
        Assert.Empty(Asked());
        Vote(D, OfA, slow: A);
        Promise(OfB, B, C);
        Assert.Null(_election.Mandate);
        Promise(OfB, D);
        Assert.Equal(OfB, _election.Mandate!.Term);
    }

    [Fact]
    public void An_incumbent_that_is_no_longer_a_primary_is_replaced_without_suspicion()
    {
        LookUp();
        Vote(B, new Term(1, E));
        Vote(C, new Term(1, E));
        Assert.Equal([A, B, C], Asked());
    }

    [Fact]
    public void A_node_declines_if_it_is_not_a_primary_or_reaches_no_majority()
    {
        new Election(D).OnLookup(Term.None, _view, _effects);
        _view = _view with { IsRoutable = Without(A, C) };
        LookUp();
        Assert.Equal([Candidacy.Declined, Candidacy.Declined], Results().Select(result => result.Status));
        Assert.Empty(Polled());
    }

    [Fact]
    public void Lookups_repeat_only_the_unanswered_requests_and_late_replies_still_count()
    {
        Propose();
        Promise(OfB, B);
        _effects.Clear();
        LookUp();
        Assert.Empty(_effects);
        for (var i = 0; i < 10; i++) LookUp(afterSeconds: 1);
        Assert.Equal([A, C], Asked().Distinct());
        Promise(OfB, C);
        Assert.Equal(OfB, _election.Mandate!.Term);
    }

    [Fact]
    public void The_votes_of_an_abandoned_poll_do_not_count()
    {
        LookUp();
        var round = Round();
        Vote(C, OfA, slow: A);
        LookUp(afterSeconds: 4);
        _election.OnPreVote(C, round, new PreVote(OfA, [], [A]), _view, _effects);
        Vote(B, OfA, slow: A);
        Assert.Empty(Asked());
    }

    [Fact]
    public void A_term_is_not_proposed_again_when_the_voters_have_no_record_of_it()
    {
        Win().Revoke();
        LookUp();
        Vote(B, OfA, slow: A);
        Vote(C, OfA, slow: A);
        Assert.Equal(new Term(3, B), _effects.OfType<ElectionEffect.RequestPromise>().First().Term);
    }

    [Fact]
    public void A_new_leader_learns_the_latest_timestamp_of_its_voters()
    {
        var ahead = HybridTimestamp.AtMilliseconds(2000);
        Propose();

        _election.OnPromised(C, OfB, _view, _effects, ahead);
        _election.OnPromised(B, OfB, _view, _effects, HybridTimestamp.AtMilliseconds(1000));

        Assert.Equal(ahead, _election.Mandate!.Latest);
    }

    [Fact]
    public void A_vote_that_arrives_after_the_poll_discards_no_promise()
    {
        Propose();
        Promise(OfB, B);

        Vote(A, OfA, slow: A);
        Promise(OfB, C);

        Assert.Equal(OfB, _election.Mandate?.Term);
    }

    [Fact]
    public void A_leader_that_reaches_no_majority_yields_to_a_candidate_that_finds_it_healthy()
    {
        var fivePrimaries = new PreferenceList(RingEpoch.First, Partition, 5, MovePhase.None, [A, B, C, D, E], [A, B, C, D, E]);
        _view = _view with { PreferenceList = fivePrimaries };
        LookUp();

        Vote(A, new PreVote(OfA, Unreachable: [C, D, E], Slow: []));
        Vote(B, OfA);
        Vote(C, OfA);

        Assert.Equal([A], Asked());
    }

    [Fact]
    public void The_promise_of_the_last_primary_does_not_win_the_term_again()
    {
        var mandate = Win();

        Promise(OfB, A);

        Assert.Empty(_effects);
        Assert.False(mandate.IsRevoked);
    }

    private void PollUnderC()
    {
        LookUp();
        Vote(B, new Term(1, C));
        Vote(C, new Term(1, C));
    }

    private void Propose()
    {
        LookUp();
        Vote(B, OfA, slow: A);
        Vote(C, OfA, slow: A);
    }

    private Mandate Win()
    {
        Propose();
        Promise(OfB, B, C);
        _effects.Clear();
        return _election.Mandate!;
    }

    private void LookUp(Term minTerm = default, double afterSeconds = 0)
    {
        _view = _view with { Now = _view.Now + TimeSpan.FromSeconds(afterSeconds) };
        _election.OnLookup(minTerm, _view, _effects);
    }

    private void Vote(NodeId voter, Term promised, params NodeId[] slow) => Vote(voter, new PreVote(promised, [], [.. slow]));

    private void Vote(NodeId voter, PreVote vote) => _election.OnPreVote(voter, Round(), vote, _view, _effects);

    private void Promise(Term term, params NodeId[] voters)
    {
        foreach (var voter in voters) _election.OnPromised(voter, term, _view, _effects);
    }

    private ulong Round() => _effects.OfType<ElectionEffect.Poll>().Last().Round;

    private List<NodeId> Polled() => [.. _effects.OfType<ElectionEffect.Poll>().Select(poll => poll.Node)];

    private List<NodeId> Asked() => [.. _effects.OfType<ElectionEffect.RequestPromise>().Select(request => request.Node)];

    private List<ElectionResult> Results() => [.. _effects.OfType<ElectionEffect.Reply>().Select(reply => reply.Result)];
}
