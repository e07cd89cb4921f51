using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>Tests the steps that depend on lost members, and the defaults of a new bucket.</summary>
public sealed class RingStepsSpec
{
    private static readonly Ring Five = Rings.Of(5, 64);

    [Fact]
    public void No_successor_joins_if_no_removal_follows_the_change()
    {
        Assert.Null(RingPlanner.Plan(Five, [new RingChange.Remove(Rings.Node(1))], null, out var plan));

        Assert.False(RingSteps.WithSuccessors(plan!.Next, [Rings.Member(9)]).Contains(Rings.Node(9)));
    }

    [Fact]
    public void A_removal_that_has_rewound_a_log_cannot_be_canceled()
    {
        RingChange[] removals = [new RingChange.Remove(Rings.Node(1)), new RingChange.Remove(Rings.Node(2))];
        Assert.Null(RingPlanner.Plan(Five, [.. removals], null, out var plan));

        Assert.Equal(RingRefusal.TooLateToCancel, RingSteps.Cancel(plan!.Next, out _));
    }

    [Fact]
    public void A_new_bucket_has_split_brain_protection()
    {
        var create = new BucketChange.Create(BucketName.Create("users"), BucketPolicy.Siblings, Quorum.Default);

        Assert.Null(RingSteps.ChangeBucket(Five, create, out var next));

        Assert.True(next!.Buckets.Find(create.Name)!.SplitBrainProtection);
    }
}
