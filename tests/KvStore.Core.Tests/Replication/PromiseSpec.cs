using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Replication.ReplicaInTerm;

namespace KvStore.Core.Tests.Replication;

/// <summary>Tests a replica's promise to refuse the calls of lower terms.</summary>
public sealed class PromiseSpec
{
    private static readonly Term Second = new(2, B);
    private static readonly Term Third = new(3, C);

    private readonly ReplicaInTerm _voter = new();

    [Fact]
    public void A_promise_is_confirmed_only_when_it_is_durable()
    {
        var call = Promise(Second);
        Assert.Equal(new ReplicaEffect.SaveTerm(Second), Assert.Single(_voter.Effects));
        Assert.False(_voter.Replica.IsConfirmed(Second));
        Saved(Second);
        Assert.Equal(new ReplicaEffect.Promised(call, Second), _voter.Effects[^1]);
        Assert.True(_voter.Replica.IsConfirmed(Second));
    }

    [Fact]
    public void A_promise_is_confirmed_only_when_the_stores_of_lower_terms_have_ended()
    {
        var older = _voter.Merge(0, Single(B, 1), First);
        Promise(Second);
        Saved(Second);
        Assert.Empty(Promised());
        _voter.CompleteStores();
        Assert.True(_voter.IsAcknowledged(older));
        Assert.Equal([Second], Promised());
    }

    [Fact]
    public void A_promise_does_not_wait_for_calls_of_its_own_term_or_without_a_term()
    {
        _voter.Merge(0, Single(B, 1));
        Promise(Second);
        _voter.Merge(1, Single(B, 2), Second);
        Saved(Second);
        Assert.Equal([Second], Promised());
    }

    [Fact]
    public void A_leaders_promise_waits_for_its_open_proposal_and_its_queued_writes_are_refused()
    {
        var open = _voter.Put(0, First);
        var write = _voter.Put(0, First);
        var batch = _voter.Batch([0]);
        Promise(Second);
        Saved(Second);
        _voter.Decide(open, ProposalVerdict.Accepted);
        Assert.Empty(Promised());
        _voter.CompleteStores();
        Assert.Equal((Refusal.StaleTerm, Refusal.StaleTerm), (_voter.RefusalOf(write), _voter.RefusalOf(batch)));
        Assert.Equal([Second], Promised());
    }

    [Fact]
    public void Every_kind_of_write_of_a_lower_term_is_refused_from_the_moment_of_the_promise()
    {
        Promise(Second);
        CallId[] calls =
        [
            _voter.Put(0, First), _voter.Batch([0]), _voter.Batch([0, 1]), _voter.Merge(0, Single(A, 1), First),
            _voter.Step(call => _voter.Replica.OnMergeMultiKey(
                call, Epoch, [new(KeyOf(0), Single(A, 1)), new(KeyOf(1), Single(A, 2))], null, new Replicated(First, []),
                _voter.Now, _voter.Effects)),
        ];
        Assert.All(calls, call => Assert.Equal(Refusal.StaleTerm, _voter.RefusalOf(call)));
        Assert.Equal(0, _voter.Replica.PendingCalls);
    }

    [Fact]
    public void Repairs_and_hints_are_stored_whatever_the_promise()
    {
        Promise(Second);
        var repair = _voter.Merge(0, Single(B, 1));
        _voter.CompleteStores();
        Assert.True(_voter.IsAcknowledged(repair));
    }

    [Fact]
    public void A_write_of_a_higher_term_raises_the_promise_before_it_is_stored()
    {
        _voter.Merge(0, Single(B, 1), Second);
        Assert.Equal(new ReplicaEffect.SaveTerm(Second), _voter.Effects[0]);
        Assert.Equal(Refusal.StaleTerm, _voter.RefusalOf(_voter.Put(1, First)));
    }

    [Fact]
    public void A_promise_survives_a_restart()
    {
        Promise(Second);
        var restarted = new ReplicaInTerm(_voter.Replica.Meta);
        Assert.Equal(Refusal.StaleTerm, restarted.RefusalOf(restarted.Merge(0, Single(A, 1), First)));
        Assert.True(restarted.Replica.IsConfirmed(Second));
    }

    [Fact]
    public void A_promise_survives_a_storage_failure_that_loses_its_write()
    {
        var onDisk = _voter.Replica.Meta;
        Promise(Second);
        _voter.Replica.OnStorageLost(onDisk, _voter.Effects);
        Assert.Equal((Second, false), (_voter.Replica.Meta.Term, _voter.Replica.IsConfirmed(Second)));
    }

    [Fact]
    public void A_request_for_a_lower_or_a_confirmed_term_is_answered_at_once_and_writes_nothing()
    {
        Promise(First);
        Promise(Term.None.Above());
        Assert.Equal([First, First], Promised());
        Assert.Empty(_voter.Of<ReplicaEffect.SaveTerm>());
    }

    [Fact]
    public void A_candidate_that_is_outbid_while_it_waits_learns_the_higher_term()
    {
        Promise(Second);
        Promise(Third);
        Saved(Second);
        Assert.Empty(Promised());
        Saved(Third);
        Assert.Equal([Third, Third], Promised());
    }

    private CallId Promise(Term term) => _voter.Step(call => _voter.Replica.OnPromise(call, term, _voter.Effects));

    private void Saved(Term term) => _voter.Replica.OnTermSaved(term, _voter.Effects);

    private List<Term> Promised() => [.. _voter.Of<ReplicaEffect.Promised>().Select(promised => promised.Term)];
}
