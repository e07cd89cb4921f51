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
    public void Version_5_voids_the_logs_of_dropped_buckets_and_then_keeps_its_own()
    {
        var strong = Create(At(ClusterVersion.V4, Rings.Of(3)));
        Assert.Equal(strong.LogsSince, At(ClusterVersion.V5, strong).LogsSince);
        Assert.Null(Drop(strong).LogsSince);
        var raised = At(ClusterVersion.V5, Drop(strong));
        Assert.All((Ring[])[raised, Create(raised), Drop(Create(raised))], ring => Assert.Equal(raised.Epoch, ring.LogsSince));
    }

    [Theory]
    [InlineData(5, 3, 1, false)]
    [InlineData(5, 3, 2, true)]
    [InlineData(3, 2, 1, true)]
    public void A_removal_rewinds_logs_without_a_majority_and_is_no_riskier_for_it(int nodes, int copies, int lost, bool rewinds)
    {
        var (before, now) = (PlanAt(ClusterVersion.V4), PlanAt(ClusterVersion.V5));
        Assert.Equal((before.IsAtRisk, rewinds), (now.IsAtRisk, now.Next.Rewinds.Count > 0));
        Assert.False(LostMembers.BlocksStrongKeys(now.Next));

        RingPlan PlanAt(int version)
        {
            RingChange[] removals = [.. Lost(lost).Select(node => new RingChange.Remove(node))];
            Assert.Null(RingPlanner.Plan(At(version, Rings.Of(nodes, replicas: copies)), removals, null, out var plan));
            return plan!;
        }
    }

    [Theory]
    [InlineData(2, 1, false)]
    [InlineData(3, 2, true)]
    [InlineData(5, 3, true)]
    public void A_recovery_rewinds_the_logs_by_itself_if_decisions_may_be_lost(int nodes, int lost, bool rewinds) => Assert.Equal(
        rewinds, DisasterRecovery.After(At(ClusterVersion.V5, Rings.Of(nodes)), Lost(lost), false).Rewinds.Count > 0);

    private static HashSet<NodeId> Lost(int count) => [.. Enumerable.Range(1, count).Select(Rings.Node)];

    private static Ring At(int version, Ring ring) => RingSteps.Raise(ring, _ => version)!;

    private static Ring Create(Ring ring) =>
        Change(ring, new BucketChange.Create(Locks, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false)));

    private static Ring Drop(Ring ring) => Change(ring, new BucketChange.Drop(Locks));

    private static Ring Change(Ring ring, BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(ring, change, out var next));
        return next!;
    }
}
