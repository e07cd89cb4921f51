using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

/// <summary>Tests a write that leader A proposes to the primaries B and C. D and E are fallbacks.</summary>
public sealed class PutInTermSpec
{
    private static readonly RingEpoch Epoch = new(1, 1);
    private static readonly SiblingSet Set = Single(A, 1);

    private readonly List<PutEffect> _effects = [];
    private readonly HashSet<NodeId> _unreachable = [];
    private readonly HashSet<NodeId> _slow = [];
    private readonly HashSet<NodeId> _overdue = [];

    [Fact]
    public void The_first_acknowledgment_accepts_the_proposal_and_the_local_one_completes_the_quorum()
    {
        var put = Proposed();
        Assert.Equal([B, C], Recipients());
        Assert.Empty(Verdicts());
        put.OnAck(B, durable: true, _effects);
        Assert.Equal([ProposalVerdict.Accepted], Verdicts());
        Assert.Empty(Replies());
        put.OnAck(A, durable: true, _effects);
        put.OnAck(C, durable: true, _effects);
        Assert.Equal((RequestResult.Done, 1), (Assert.Single(Replies()).Result, Verdicts().Count));
    }

    [Fact]
    public void A_fallback_gets_the_write_only_after_acceptance()
    {
        _unreachable.Add(C);
        var put = Proposed();
        put.OnHedge(_effects);
        Assert.Equal([B], Recipients());
        put.OnAck(B, durable: true, _effects);
        Assert.Equal([B, D], Recipients());
    }

    [Fact]
    public void A_hint_is_left_only_after_acceptance()
    {
        var put = Proposed(Quorum.Default.Strict);
        put.OnRefused(C, Refusal.Busy, Epoch, _effects);
        Assert.Empty(_effects.OfType<PutEffect.LeaveHint>());
        put.OnAck(B, durable: true, _effects);
        Assert.Equal(C, Assert.Single(_effects.OfType<PutEffect.LeaveHint>()).Primary);
    }

    [Fact]
    public void A_finished_write_leaves_a_hint_for_a_slow_primary_instead_of_waiting_until_its_deadline()
    {
        var put = Proposed(Quorum.Default.Strict);
        put.OnAck(B, durable: true, _effects);
        put.OnAck(A, durable: true, _effects);
        put.OnHedge(_effects);
        Assert.Empty(_effects.OfType<PutEffect.LeaveHint>());
        _slow.Add(C);
        put.OnHedge(_effects);
        Assert.Equal(C, Assert.Single(_effects.OfType<PutEffect.LeaveHint>()).Primary);
        Assert.IsType<PutEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void A_deposed_leaders_write_is_rejected_and_spreads_nowhere()
    {
        var put = Proposed();
        put.OnRefused(B, Refusal.StaleTerm, Epoch, _effects);
        Assert.Empty(Verdicts());
        put.OnRefused(C, Refusal.StaleTerm, Epoch, _effects);
        Assert.Equal([ProposalVerdict.Rejected], Verdicts());
        Assert.Empty(Replies());
        put.OnRefused(A, Refusal.NotReady, Epoch, _effects);
        var outcome = Assert.Single(Replies());
        Assert.Equal((RequestResult.NotDone, Refusal.StaleTerm), (outcome.Result, outcome.Refusal));
        AssertEndedWithoutSpreading();
    }

    [Fact]
    public void A_write_whose_acknowledgment_may_have_been_lost_is_unanswered_and_its_outcome_is_unknown()
    {
        var put = Proposed();
        put.OnRefused(B, Refusal.StaleTerm, Epoch, _effects);
        put.OnRefused(C, Refusal.Unreachable, Epoch, _effects);
        Assert.Equal([ProposalVerdict.Unanswered], Verdicts());
        put.OnRefused(A, Refusal.OutcomeUnknown, Epoch, _effects);
        Assert.Equal(RequestResult.Unknown, Assert.Single(Replies()).Result);
        AssertEndedWithoutSpreading();
    }

    [Fact]
    public void A_deposed_leader_does_not_wait_for_a_silent_primary()
    {
        var put = Proposed();
        put.OnRefused(B, Refusal.StaleTerm, Epoch, _effects);
        put.OnHedge(_effects);
        put.OnHedge(_effects);
        Assert.Equal([ProposalVerdict.Unanswered], Verdicts());
    }

    [Fact]
    public void A_deposed_leader_shortens_its_wait_if_only_a_slow_primary_is_awaited()
    {
        _slow.Add(C);
        Proposed().OnRefused(B, Refusal.StaleTerm, Epoch, _effects);
        Assert.Empty(Verdicts());
        Assert.Equal([50, 5], _effects.OfType<PutEffect.StartHedgeTimer>().Select(timer => timer.After.TotalMilliseconds));
    }

    [Fact]
    public void A_proposal_that_times_out_is_unanswered_and_spreads_nowhere()
    {
        Proposed().OnTimeout(_effects);
        Assert.Equal([ProposalVerdict.Unanswered], Verdicts());
        Assert.Equal(RequestResult.Unknown, Assert.Single(Replies()).Result);
        AssertEndedWithoutSpreading();
    }

    [Fact]
    public void A_rejected_write_is_replicated_if_another_write_gets_their_shared_proposal_stored()
    {
        var put = Proposed(Quorum.Default.Strict);
        put.OnRefused(B, Refusal.Busy, Epoch, _effects);
        put.OnRefused(C, Refusal.Busy, Epoch, _effects);
        put.OnAck(A, durable: true, _effects);
        Assert.DoesNotContain(Replies(), outcome => outcome.Result == RequestResult.NotDone);
        Assert.Equal([B, C], _effects.OfType<PutEffect.LeaveHint>().Select(hint => hint.Primary));
    }

    [Fact]
    public void A_local_refusal_before_the_proposal_is_not_done()
    {
        var put = Started(Quorum.Default, primariesFirst: false);
        put.OnRefused(A, Refusal.StaleTerm, Epoch, _effects);
        var outcome = Assert.Single(Replies());
        Assert.Equal((RequestResult.NotDone, Refusal.StaleTerm, 0), (outcome.Result, outcome.Refusal, Recipients().Count));
    }

    [Fact]
    public void A_write_in_flight_when_the_majority_becomes_unreachable_is_not_stored_with_fallbacks()
    {
        var put = Proposed();
        _unreachable.Add(B);
        _slow.Add(C);
        put.OnHedge(_effects);
        Assert.Empty(Verdicts());

        // B and C may have elected a leader, which has applied a repetition of the write.
        _unreachable.Add(C);
        put.OnHedge(_effects);

        Assert.Equal([ProposalVerdict.Unanswered], Verdicts());
        put.OnRefused(A, Refusal.OutcomeUnknown, Epoch, _effects);
        Assert.Equal(RequestResult.Unknown, Assert.Single(Replies()).Result);
        AssertEndedWithoutSpreading();
    }

    [Theory]
    [InlineData(nameof(Refusal.ConditionFailed))]
    [InlineData(nameof(Refusal.Busy))]
    [InlineData(nameof(Refusal.NotReady))]
    public void A_plain_write_that_a_reachable_primary_refuses_is_not_stored_with_fallbacks(string refusal)
    {
        _unreachable.Add(C);
        Proposed().OnRefused(B, Enum.Parse<Refusal>(refusal), Epoch, _effects);
        Assert.Equal([ProposalVerdict.Rejected], Verdicts());
        Assert.Equal([B], Recipients());
    }

    [Theory]
    [InlineData(false, true, "never")]
    [InlineData(true, false, "at the hedge")]
    [InlineData(true, true, "at the reply")]
    public void An_answered_write_stops_waiting_for_a_slow_primary(bool isSlow, bool isOverdue, string when)
    {
        if (isSlow) _slow.Add(C);
        if (isOverdue) _overdue.Add(C);
        var put = Proposed();
        put.OnAck(B, durable: true, _effects);
        Assert.Equal([B, C], Recipients());

        put.OnAck(A, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
        Assert.Equal(when == "at the reply", Recipients().Contains(D));
        put.OnHedge(_effects);
        put.OnAck(D, durable: true, _effects);
        Assert.Equal(when == "never" ? [B, C] : [B, C, D], Recipients());
        Assert.Equal(when == "never" ? 0 : 1, _effects.OfType<PutEffect.Finish>().Count());
    }

    [Fact]
    public void A_batch_is_never_stored_with_fallbacks_alone()
    {
        var put = Proposed(primariesFirst: true);
        _slow.UnionWith([B, C]);
        put.OnHedge(_effects);
        Assert.Empty(Verdicts());
        _unreachable.UnionWith([B, C]);
        put.OnHedge(_effects);
        Assert.Equal([ProposalVerdict.Unanswered], Verdicts());
        Assert.Equal([B, C], Recipients());
    }

    [Fact]
    public void A_new_primary_gets_the_write_only_after_acceptance()
    {
        var put = Proposed();
        put.OnPreferenceList(Moving(2, MovePhase.WriteBothReadOld), _effects);
        Assert.Equal([B, C], Recipients());
        put.OnAck(B, durable: true, _effects);
        Assert.Contains(D, Recipients());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_acceptance_decides_and_the_primary_that_refused_the_condition_gets_the_write_again(bool refusesFirst)
    {
        var put = Proposed(Quorum.Create(3, 2, 3), primariesFirst: true);
        if (refusesFirst) put.OnRefused(C, Refusal.ConditionFailed, Epoch, _effects);
        Assert.Equal([B, C], Recipients());
        put.OnAck(B, durable: true, _effects);
        if (!refusesFirst) put.OnRefused(C, Refusal.ConditionFailed, Epoch, _effects);
        Assert.Equal(new PutEffect.SendVerdict(ProposalVerdict.Accepted), _effects[^2]);
        Assert.Equal([B, C, C], Recipients());
        put.OnAck(A, durable: true, _effects);
        put.OnAck(C, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_conditional_write_is_rejected_only_if_the_second_primary_refuses_it_too(bool refuses)
    {
        var put = Proposed(primariesFirst: true);
        put.OnRefused(C, Refusal.ConditionFailed, Epoch, _effects);
        put.OnHedge(_effects);
        Assert.Empty(Verdicts());
        _slow.Add(B);
        if (refuses) put.OnRefused(B, Refusal.ConditionFailed, Epoch, _effects);
        else put.OnHedge(_effects);
        Assert.Equal([refuses ? ProposalVerdict.Rejected : ProposalVerdict.Unanswered], Verdicts());
        put.OnRefused(A, refuses ? Refusal.NotReady : Refusal.OutcomeUnknown, Epoch, _effects);
        Assert.Equal(refuses ? RequestResult.NotDone : RequestResult.Unknown, Assert.Single(Replies()).Result);
        AssertEndedWithoutSpreading();
    }

    [Fact]
    public void A_write_whose_term_check_has_failed_is_sent_to_no_primary()
    {
        var put = Started(Quorum.Default, primariesFirst: false);

        put.OnMinted(Dot(A, 1), Set, _effects, isOutdated: true);

        Assert.Empty(Recipients());
        Assert.Equal([ProposalVerdict.Rejected], Verdicts());
    }

    [Fact]
    public void Fallbacks_do_not_bypass_a_primary_that_has_reported_a_newer_ring_and_is_now_unreachable()
    {
        var put = Proposed();
        put.OnRefused(B, Refusal.StaleEpoch, Epoch.Next(), _effects);
        _unreachable.UnionWith([B, C]);

        put.OnHedge(_effects);

        Assert.Equal([ProposalVerdict.Unanswered], Verdicts());
        Assert.Equal([B, C], Recipients());
    }

    [Fact]
    public void A_leader_that_reaches_no_other_primary_rejects_a_new_write()
    {
        _unreachable.UnionWith([B, C]);

        Proposed();

        Assert.Equal([ProposalVerdict.Rejected], Verdicts());
        Assert.Empty(Recipients());
    }

    [Fact]
    public void A_fallback_supplies_the_rest_of_a_W_above_the_majority()
    {
        var put = Proposed(Quorum.Create(3, 2, 3));
        put.OnAck(B, durable: true, _effects);
        put.OnAck(A, durable: true, _effects);

        put.OnRefused(C, Refusal.Unreachable, Epoch, _effects);
        put.OnAck(D, durable: true, _effects);

        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    private void AssertEndedWithoutSpreading()
    {
        Assert.Equal([B, C], Recipients());
        Assert.DoesNotContain(_effects, effect => effect is PutEffect.LeaveHint or PutEffect.MarkDirty);
        Assert.IsType<PutEffect.Finish>(_effects[^1]);
    }

    private PutOperation Started(Quorum quorum, bool primariesFirst)
    {
        var put = new PutOperation(
            A, Settled(), quorum, node => !_unreachable.Contains(node), TimeSpan.FromSeconds(5), TimeSpan.FromMilliseconds(50))
        {
            HasTerm = true,
            IsSlow = _slow.Contains,
            IsOverdue = _overdue.Contains,
            PrimariesFirst = primariesFirst,
        };
        put.Start(_effects);
        return put;
    }

    private PutOperation Proposed(Quorum? quorum = null, bool primariesFirst = false)
    {
        var put = Started(quorum ?? Quorum.Default, primariesFirst);
        put.OnMinted(Dot(A, 1), Set, _effects);
        return put;
    }

    private List<ProposalVerdict> Verdicts() => [.. _effects.OfType<PutEffect.SendVerdict>().Select(verdict => verdict.Verdict)];

    private List<PutOutcome> Replies() => [.. _effects.OfType<PutEffect.Reply>().Select(reply => reply.Outcome)];

    private List<NodeId> Recipients() => [.. _effects.OfType<PutEffect.Send>().Select(send => send.Node)];
}
