using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Objects;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Objects.ObjectOperations;
using static KvStore.Core.Tests.Replication.ReplicaInTerm;

namespace KvStore.Core.Tests.Replication;

/// <summary>Tests a leader's replica, which stores a write only after another primary has accepted it.</summary>
public sealed class ProposalSpec
{
    private static readonly RequestId Request = new(4, 1);

    private readonly ReplicaInTerm _leader = new();

    [Fact]
    public void A_proposal_is_not_stored_before_it_is_accepted()
    {
        var write = _leader.Put(0, First);
        Assert.Empty(StoredKeys());
        Assert.Equal((Dot(A, 1), 0L, 0UL), (_leader.Minted(write).Dot, _leader.Replica.Tree.Keys, Origin()));
        _leader.Decide(write, ProposalVerdict.Accepted);
        Assert.Equal([KeyOf(0)], StoredKeys());
        Assert.False(_leader.IsAcknowledged(write) || _leader.Replica.HasProposals);
        _leader.CompleteStores();
        Assert.Equal((true, 1UL), (_leader.IsAcknowledged(write), Origin()));
        Assert.Single(_leader.Of<ReplicaEffect.Minted>());
    }

    [Fact]
    public void A_read_neither_sees_a_proposal_nor_waits_for_it()
    {
        _leader.Put(0, First);
        _leader.Step(call => _leader.Replica.OnRead(call, Epoch, KeyOf(0), _leader.Now, _leader.Effects));
        Assert.Equal(ReadReply.NotFound, Assert.Single(_leader.Of<ReplicaEffect.Answered>()).Answer);
    }

    [Fact]
    public void Writes_are_stored_in_the_order_of_their_dots_whatever_the_order_of_their_verdicts()
    {
        var first = _leader.Put(0, First);
        var second = _leader.Put(1, First);
        _leader.Put(2, Term.None);
        _leader.Decide(second, ProposalVerdict.Accepted);
        Assert.Empty(StoredKeys());
        _leader.Decide(first, ProposalVerdict.Accepted);
        Assert.Equal([KeyOf(0), KeyOf(1), KeyOf(2)], StoredKeys());
    }

    [Fact]
    public void A_merge_of_another_key_does_not_wait_for_a_proposal()
    {
        _leader.Put(0, First);
        _leader.Merge(1, Single(B, 1));
        Assert.Equal([KeyOf(1)], StoredKeys());
    }

    [Fact]
    public void A_rejected_proposal_is_refused_and_frees_its_key_and_the_writes_behind_it()
    {
        var rejected = _leader.Put(0, First);
        var next = _leader.Put(1, First);
        _leader.Merge(0, Single(B, 1));
        _leader.Decide(next, ProposalVerdict.Accepted);
        _leader.Decide(rejected, ProposalVerdict.Rejected);
        _leader.CompleteStores();
        Assert.Equal((Refusal.NotReady, true), (_leader.RefusalOf(rejected), _leader.IsAcknowledged(next)));
        Assert.True(_leader.Of<ReplicaEffect.Store>().Single(store => store.Key == KeyOf(0)).Set.StateEquals(Single(B, 1)));
        Assert.Equal((FirstOf(A), 0), (_leader.Replica.CurrentIncarnation, _leader.Replica.PendingCalls));
    }

    [Fact]
    public void The_retry_of_a_rejected_write_is_applied_with_a_new_dot()
    {
        _leader.Decide(_leader.Put(0, First, Request), ProposalVerdict.Rejected);
        var retry = _leader.Minted(_leader.Put(0, First, Request));
        Assert.Equal((Dot(A, 2), 1), (retry.Dot, retry.Set.Count));
    }

    [Fact]
    public void An_unanswered_proposal_ends_the_incarnation_and_the_origins_never_cover_its_dot()
    {
        var before = _leader.Put(0, First);
        var unanswered = _leader.Put(1, First);
        var after = _leader.Put(2, First);
        _leader.Decide(before, ProposalVerdict.Accepted);
        _leader.CompleteStores();
        _leader.Decide(unanswered, ProposalVerdict.Unanswered);
        Assert.Equal(Refusal.OutcomeUnknown, _leader.RefusalOf(unanswered));
        Assert.Null(_leader.Replica.CurrentIncarnation);
        _leader.Decide(after, ProposalVerdict.Accepted);
        // After a crash, the highest stored dot of the saved incarnation would count as the end of a gapless prefix.
        Assert.Null(
            Assert.IsType<ReplicaEffect.SaveMeta>(_leader.Effects.FindLast(e => e is ReplicaEffect.SaveMeta)).Meta.Tenure);
        _leader.CompleteStores();
        Assert.Equal((true, 1UL), (_leader.IsAcknowledged(after), Origin()));
    }

    [Fact]
    public void An_unanswered_write_that_another_primary_has_stored_is_merged_later()
    {
        var write = _leader.Put(0, First);
        _leader.Decide(write, ProposalVerdict.Unanswered);
        _leader.Merge(0, _leader.Minted(write).Set);
        Assert.True(Assert.Single(_leader.Of<ReplicaEffect.Store>()).Set.StateEquals(_leader.Minted(write).Set));
    }

    [Fact]
    public void After_an_unanswered_batch_the_replica_is_no_witness_and_the_key_must_be_read_again()
    {
        _leader.Replica.CachedReplies.MarkIncomplete(TimeSpan.Zero);
        _leader.Decide(_leader.Batch([0]), ProposalVerdict.Unanswered);
        Assert.Equal(TimeSpan.Zero, _leader.Replica.CachedReplies.IntactFor(_leader.Now.Now));
        var next = _leader.Batch([0], skipsRead: true);
        _leader.Step(_ => _leader.Replica.OnIncarnationBegun(Incarnation.Of(A, 1, 2), 1000, _leader.Now, _leader.Effects));
        Assert.Equal(Refusal.NotReady, _leader.RefusalOf(next));
    }

    [Fact]
    public void Plain_writes_share_a_proposal_that_one_acceptance_stores()
    {
        var (second, third) = SharedProposal();
        _leader.Decide(second, ProposalVerdict.Rejected);
        Assert.Equal(Refusal.None, _leader.RefusalOf(second));
        _leader.Decide(third, ProposalVerdict.Accepted);
        _leader.CompleteStores();
        Assert.True(_leader.IsAcknowledged(second) && _leader.IsAcknowledged(third));
    }

    [Fact]
    public void A_shared_proposal_has_an_unknown_outcome_for_all_its_writes_if_one_is_unanswered()
    {
        var (second, third) = SharedProposal();
        _leader.Decide(second, ProposalVerdict.Unanswered);
        _leader.Decide(third, ProposalVerdict.Rejected);
        Assert.Equal((Refusal.OutcomeUnknown, Refusal.OutcomeUnknown), (_leader.RefusalOf(second), _leader.RefusalOf(third)));
    }

    [Fact]
    public void A_batch_shares_its_proposal_with_no_other_call()
    {
        var first = _leader.Put(0, First);
        var batch = _leader.Batch([0]);
        var merge = _leader.Merge(0, Single(B, 1));
        var write = _leader.Put(0, First);
        _leader.Decide(first, ProposalVerdict.Rejected);
        _leader.Decide(batch, ProposalVerdict.Rejected);
        _leader.CompleteStores();
        Assert.Equal((true, 2), (_leader.IsAcknowledged(merge), _leader.Minted(write).Set.Count));
        Assert.True(Assert.Single(_leader.Of<ReplicaEffect.Store>()).Set.StateEquals(Single(B, 1)));
    }

    [Fact]
    public void A_proposal_without_a_verdict_expires_after_its_deadline_and_a_late_verdict_is_ignored()
    {
        var write = _leader.Put(0, First);
        Expire(atSeconds: 6);
        Assert.True(_leader.Replica.HasProposals);
        Expire(atSeconds: 7);
        _leader.Decide(write, ProposalVerdict.Accepted);
        Assert.Equal((Refusal.OutcomeUnknown, false), (_leader.RefusalOf(write), _leader.Replica.HasProposals));
        Assert.Empty(StoredKeys());
    }

    [Fact]
    public void An_accepted_proposal_does_not_expire_while_it_waits_for_an_earlier_one()
    {
        _leader.Put(0, First);
        _leader.Decide(_leader.Put(1, First), ProposalVerdict.Accepted);
        Expire(atSeconds: 7);
        Assert.Equal([KeyOf(1)], StoredKeys());
    }

    [Fact]
    public void A_batch_whose_deadline_has_passed_is_not_proposed() =>
        Assert.Equal(Refusal.Expired, _leader.RefusalOf(_leader.Batch([0], deadlineSeconds: 0)));

    [Fact]
    public void A_verdict_after_a_storage_failure_stores_nothing()
    {
        var write = _leader.Put(0, First);
        _leader.Replica.OnStorageLost(_leader.Replica.Meta, _leader.Effects);
        _leader.Decide(write, ProposalVerdict.Accepted);
        Assert.Equal(Refusal.OutcomeUnknown, _leader.RefusalOf(write));
        Assert.Empty(StoredKeys());
    }

    [Fact]
    public void A_proposal_on_several_keys_is_stored_as_one_batch_and_its_reply_is_cached_only_then()
    {
        var batch = _leader.Batch([0, 1]);
        Assert.Equal((0, 0), (StoredKeys().Count, _leader.Replica.CachedReplies.Count));
        _leader.Decide(batch, ProposalVerdict.Accepted);
        Assert.Equal([true, false], _leader.Of<ReplicaEffect.Store>().Select(store => store.HasMoreInBatch));
        _leader.CompleteStores();
        Assert.Equal((true, 1), (_leader.IsAcknowledged(batch), _leader.Replica.CachedReplies.Count));
    }

    [Fact]
    public void A_rejected_proposal_on_several_keys_frees_all_of_them_unchanged()
    {
        var batch = _leader.Batch([0, 1]);
        _leader.Merge(0, Single(B, 1));
        _leader.Merge(1, Single(B, 2));
        _leader.Decide(batch, ProposalVerdict.Rejected);
        _leader.CompleteStores();
        Assert.Equal([1, 1], _leader.Of<ReplicaEffect.Store>().Select(store => store.Set.Count));
        Assert.Equal((0, 0), (_leader.Replica.PendingCalls, _leader.Replica.CachedReplies.Count));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2000)]
    public void An_accepted_change_to_a_large_object_is_the_same_on_both_primaries(int fieldsBefore)
    {
        var (_, a, b) = new TestReplicaSet(1024);
        if (fieldsBefore > 0) b.Merge(a.Run(HSet(Fields(0, fieldsBefore), "1")));
        var before = a.Shown;
        var proposed = Propose(a, HSet(Fields(1900, 300), "2"));
        Assert.Equal(before, a.Shown);
        b.Merge(proposed.Set);
        a.Step(_ => a.Replica.OnVerdict(proposed.Proposal!, ProposalVerdict.Accepted, a.Now, a.Effects));
        Assert.Equal((true, 0), (a.State.Cells.IsLarge, b.Fetched));
        Assert.Equal((a.State.Hash, a.Shown), (b.State.Hash, b.Shown));
        a.AssertTidy();
    }

    [Fact]
    public void A_rejected_change_to_a_large_object_leaves_no_trace_in_its_pages_or_in_the_next_change()
    {
        var (_, a, b) = new TestReplicaSet(1024);
        b.Merge(a.Run(HSet(Fields(0, 2000), "1")));
        var proposed = Propose(a, HSet(Fields(1900, 300), "2"));
        a.Step(_ => a.Replica.OnVerdict(proposed.Proposal!, ProposalVerdict.Rejected, a.Now, a.Effects));
        Assert.Equal(b.Shown, a.Shown);
        b.Merge(a.Run(HSet("f7", "3")));
        Assert.Equal((a.State.Hash, 2000L), (b.State.Hash, a.Content.Members!.Count));
        a.AssertTidy();
    }

    [Fact]
    public void A_discarded_proposal_does_not_forget_the_stored_write_whose_retry_has_shared_it()
    {
        var leader = new ReplicaInTerm();
        var request = new RequestId(4, 1);
        var original = leader.Put(0, ReplicaInTerm.First, request);
        var other = leader.Put(0, ReplicaInTerm.First);
        var retry = leader.Put(0, ReplicaInTerm.First, request);
        leader.Decide(original, ProposalVerdict.Accepted);
        leader.CompleteStores();

        leader.Decide(other, ProposalVerdict.Rejected);
        leader.Decide(retry, ProposalVerdict.Rejected);

        var stored = leader.Minted(original);
        Assert.Equal(stored.Dot, leader.Replica.DotOf(request, stored.Set));
    }

    private static ReplicaEffect.Minted Propose(TestReplica leader, Func<KeyContent, KeyContent?> command)
    {
        leader.Batch(new Mandate(First, Settled()), command);
        return leader.Effects.OfType<ReplicaEffect.Minted>().Single();
    }

    /// <summary>Returns two plain writes that have waited behind a third.</summary>
    private (CallId Second, CallId Third) SharedProposal()
    {
        var first = _leader.Put(0, First);
        var second = _leader.Put(0, First);
        var third = _leader.Put(0, First);
        _leader.Decide(first, ProposalVerdict.Accepted);
        _leader.CompleteStores();
        Assert.Same(_leader.Minted(second).Proposal, _leader.Minted(third).Proposal);
        return (second, third);
    }

    private void Expire(int atSeconds)
    {
        _leader.Now = _leader.Now with { Now = TimeSpan.FromSeconds(atSeconds) };
        _leader.Replica.ExpireProposals(_leader.Now, _leader.Effects);
    }

    private ulong Origin() => _leader.Replica.Origins[FirstOf(A)];

    private List<BucketKey> StoredKeys() => [.. _leader.Of<ReplicaEffect.Store>().Select(store => store.Key)];
}
