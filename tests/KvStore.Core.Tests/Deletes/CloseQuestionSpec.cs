using KvStore.Core.Causality;
using KvStore.Core.Deletes;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Replication;
using KvStore.Core.Tests.Transactions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Deletes;

/// <summary>Tests when node A confirms that it has nothing against the closing of an incarnation.</summary>
public sealed class CloseQuestionSpec
{
    private static readonly CloseQuestion OfB = new(ReplicaInTerm.Epoch, [FirstOf(B)]);

    [Fact]
    public void A_copy_that_contains_or_supersedes_a_write_of_the_incarnation_concerns_it()
    {
        var written = Single(B, 1);

        Assert.True(OfB.Concerns(written));
        Assert.True(OfB.Concerns(written.Update(written.Context, Value(C, 1))));
        Assert.False(OfB.Concerns(Single(C, 1)));
        Assert.False(OfB.Concerns(SiblingSet.Empty));
    }

    [Fact]
    public void A_replica_confirms_only_when_the_epoch_is_fenced_and_no_older_write_is_in_flight()
    {
        var node = new ReplicaInTerm();
        var question = OfB with { Epoch = ReplicaInTerm.Epoch.Next() };
        node.Merge(key: 1, Single(B, 1));
        Assert.False(question.IsConfirmedBy(node.Replica, node.Effects));

        node.Step(call => node.Replica.OnFence(call, question.Epoch, ReplicaRole.Primary, node.Effects));
        node.Replica.OnFenceSaved(question.Epoch, node.Effects);
        Assert.False(question.IsConfirmedBy(node.Replica, node.Effects));

        node.CompleteStores();
        Assert.True(question.IsConfirmedBy(node.Replica, node.Effects));
        Assert.False(OfB.IsConfirmedBy(node.Replica, node.Effects));
    }

    [Fact]
    public void An_incomplete_primary_does_not_confirm()
    {
        var node = new ReplicaInTerm(ReplicaMeta.ToBeFilled with { Fence = ReplicaInTerm.Epoch });

        Assert.False(OfB.IsConfirmedBy(node.Replica, node.Effects));
    }

    [Fact]
    public void A_replica_with_a_prepared_part_of_the_incarnation_does_not_confirm()
    {
        var node = new PartReplica(A);
        node.Prepare(1, TestPart.Increment);
        var ofPart = new CloseQuestion(PartReplica.Epoch, [node.Parts[0].FirstDot.Incarnation]);

        Assert.False(ofPart.IsConfirmedBy(node.Replica, []));
        Assert.True((ofPart with { Incarnations = [FirstOf(B)] }).IsConfirmedBy(node.Replica, []));
    }

    [Fact]
    public void A_fallback_ends_its_own_incarnation_before_it_confirms()
    {
        var node = new ReplicaInTerm(ReplicaMeta.StandIn with { Fence = ReplicaInTerm.Epoch });

        Assert.True(new CloseQuestion(ReplicaInTerm.Epoch, [FirstOf(A)]).IsConfirmedBy(node.Replica, node.Effects));
        Assert.Null(node.Replica.CurrentIncarnation);
    }
}
