using KvStore.Core.Calls;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Objects;

/// <summary>A replica drops a corrupt object, while the others still assume that it has the object.</summary>
public sealed class LostObjectSpec
{
    private readonly TestReplica _leader = new TestReplicaSet(TestReplicaSet.Paged).All[0];

    [Fact]
    public void A_command_whose_change_was_lost_with_the_object_is_not_reported_as_done()
    {
        var request = _leader.Batch(HSet("f", "1")).Calls[0].Request;
        Assert.True(_leader.Replica.CachedReplies.TryFind(request, out _));
        Lose();
        Assert.False(_leader.Replica.CachedReplies.TryFind(request, out _));
    }

    [Fact]
    public void The_next_batch_does_not_take_the_key_for_absent()
    {
        _leader.Run(HSet("f", "1"));
        Lose();
        _leader.Run(HSet("g", "2"));
        _leader.Step(_ => _leader.Replica.OnIncarnationBegun(
            Core.Identity.Incarnation.Of(Nodes.A, 2, 1), 100, _leader.Now, _leader.Effects));
        Assert.Equal((Refusal.NotReady, null), (_leader.Refusal, _leader.Shown));
    }

    [Fact]
    public void A_source_that_recovered_an_older_object_removes_no_field_from_the_replica_that_it_fills()
    {
        var (primaries, source, joiningNode) = new TestReplicaSet(TestReplicaSet.Paged);
        primaries.All[2].Merge(source.Run(HSet("old", "1")));
        joiningNode.Merge(source.Run(HSet("acknowledged", "2")));
        source.Run(HSet("last", "3"));
        var streamed = source.State;
        source.Step(_ => source.Replica.OnPageLost(Nodes.SomeKey, source.Now, source.Effects));
        source.Merge(primaries.All[2].State);
        joiningNode.Step(
            call => joiningNode.Replica.OnMergeFromSource(
                call, TestReplica.Epoch, Nodes.SomeKey, streamed, streamed.Context, joiningNode.Now, joiningNode.Effects));
        Assert.Equal((Refusal.Busy, "acknowledged=2 old=1"), (joiningNode.Refusal, joiningNode.Shown));
    }

    [Fact]
    public void The_pages_of_an_unreadable_record_go_when_the_object_comes_back()
    {
        var (_, a, b) = new TestReplicaSet(1024);
        b.Merge(a.Run(HSet(Fields(0, 5000), "1")));
        b.Merge(a.Run(HDel(Fields(0, 4000))));
        b.DamageRecord();
        b.Merge(a.State);
        Assert.Equal(a.Shown, b.Shown);
        b.AssertTidy();
    }

    private void Lose() => _leader.Step(_ => _leader.Replica.OnPageLost(Nodes.SomeKey, _leader.Now, _leader.Effects));
}
