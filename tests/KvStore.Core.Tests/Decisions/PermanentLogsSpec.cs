using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Decisions;

/// <summary>Tests the rings of clusters whose logs hold nothing but decisions.</summary>
public sealed class PermanentLogsSpec
{
    private static readonly BucketName Locks = BucketName.Create("locks");

    [Fact]
    public void The_logs_outlast_the_strong_buckets()
    {
        var first = Rings.Of(3);

        Assert.All((Ring[])[Create(first), Drop(Create(first))], ring => Assert.Equal(first.LogsSince, ring.LogsSince));
    }

    [Theory]
    [InlineData(5, 3, 1, false)]
    [InlineData(5, 3, 2, true)]
    [InlineData(3, 2, 1, true)]
    public void A_removal_rewinds_the_logs_without_a_majority(int nodes, int copies, int lost, bool rewinds)
    {
        RingChange[] removals = [.. Lost(lost).Select(node => new RingChange.Remove(node))];

        Assert.Null(RingPlanner.Plan(Rings.Of(nodes, replicas: copies), removals, null, out var plan));

        Assert.Equal(rewinds, plan!.Next.Rewinds.Count > 0);
        Assert.All(LostMembers.LogsWithoutMajority(plan.Next), partition => Assert.NotNull(plan.Next.Rewinds.Of(partition)));
    }

    [Theory]
    [InlineData(2, 1, false)]
    [InlineData(3, 2, true)]
    [InlineData(5, 3, true)]
    public void A_recovery_rewinds_the_logs_by_itself_if_decisions_may_be_lost(int nodes, int lost, bool rewinds) => Assert.Equal(
        rewinds, DisasterRecovery.After(Rings.Of(nodes), Lost(lost), false).Rewinds.Count > 0);

    private static HashSet<NodeId> Lost(int count) => [.. Enumerable.Range(1, count).Select(Rings.Node)];

    private static Ring Create(Ring ring) =>
        Change(ring, new BucketChange.Create(Locks, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false)));

    private static Ring Drop(Ring ring) => Change(ring, new BucketChange.Drop(Locks));

    private static Ring Change(Ring ring, BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(ring, change, out var next));
        return next!;
    }
}
