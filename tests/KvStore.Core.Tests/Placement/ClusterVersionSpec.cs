using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

public sealed class ClusterVersionSpec
{
    private const int Later = ClusterVersion.Highest + 1;

    [Fact]
    public void The_cluster_version_rises_to_the_lowest_that_members_support_and_nothing_else_changes()
    {
        var ring = Rings.Of(3, 64);
        var raised = RingSteps.Raise(ring, node => node == Rings.Node(2) ? Later : Later + 5)!;
        Assert.Equal((Later, ring.Epoch.Next()), (raised.Level, raised.Epoch));
        Assert.True(new Ring(raised.Cluster, ring.Epoch, raised.Replicas, raised.Members, raised.Owners).IsSameAs(ring));
        Assert.False(raised.IsSameAs(new Ring(raised.Cluster, raised.Epoch, raised.Replicas, raised.Members, raised.Owners)));
    }

    [Fact]
    public void The_cluster_version_stays_while_one_member_supports_no_higher_one_or_has_not_reported()
    {
        var ring = Rings.Of(3, 64);
        Assert.Null(RingSteps.Raise(ring, node => node == Rings.Node(2) ? ClusterVersion.Highest : Later));
        Assert.Null(RingSteps.Raise(ring, node => node == Rings.Node(2) ? 0 : Later));
    }

    [Fact]
    public void The_cluster_version_stays_while_partitions_move() =>
        Assert.Null(RingSteps.Raise(Moving(Rings.Of(3, 64)), _ => Later));

    [Fact]
    public void The_cluster_version_never_falls_whatever_becomes_of_the_ring()
    {
        var ring = Raised();
        var moving = Moving(ring);
        var moved = moving;
        while (!RingSteps.CanSettle(moved))
        {
            var steps = moved.Partitions.Where(partition => moved.PhaseOf(partition) is not (MovePhase.None or MovePhase.Done));
            moved = RingSteps.Advance(
                moved, steps.ToDictionary(partition => partition, partition => moved.PhaseOf(partition) + 1));
        }
        Assert.Null(RingSteps.Cancel(moving, out var cancelled));
        var change = new BucketChange.Create(BucketName.Create("more"), BucketPolicy.Siblings, Quorum.OfMajorities(3), null);
        Assert.Null(RingSteps.ChangeBucket(ring, change, out var changed));
        Ring[] all =
        [
            moving, moved, RingSteps.Settle(moved), cancelled!, changed!, RingSteps.Relocate(ring, Rings.Node(1), "elsewhere:1"),
            DisasterRecovery.Recover(ring, new HashSet<NodeId> { Rings.Node(1) }),
        ];
        Assert.All(all, next => Assert.Equal(Later, next.Level));
    }

    [Fact]
    public void A_joining_node_that_does_not_support_the_cluster_version_is_neither_staged_nor_planned_with()
    {
        var before = Rings.Of(3, 64);
        var after = Raised();
        var old = new RingChange.Join(Rings.Member(4));
        var staged = new StagedChanges();
        Assert.Equal(RingRefusal.TooOld, staged.Stage(after, old));
        Assert.Equal(RingRefusal.TooOld, staged.Stage(after, new RingChange.Replace(Rings.Node(1), Rings.Member(4))));
        Assert.Null(staged.Stage(before, old));
        Assert.Equal(RingRefusal.TooOld, staged.Plan(after, null, out _));
        staged.Clear();
        Assert.Null(staged.Stage(after, old with { Level = Later }));
        Assert.Null(staged.Plan(after, null, out _));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(ClusterVersion.Most + 1)]
    public void Cluster_versions_start_at_one(int clusterVersion)
    {
        var ring = Rings.Of(3, 64);
        Assert.Throws<ArgumentException>(
            () => new Ring(ring.Cluster, ring.Epoch, 3, ring.Members, ring.Owners) { Level = clusterVersion });
    }

    private static Ring Raised() => RingSteps.Raise(Rings.Of(3, 64), _ => Later)!;

    private static Ring Moving(Ring ring)
    {
        Assert.Null(RingPlanner.Plan(ring, [new RingChange.Join(Rings.Member(4)) { Level = Later }], null, out var plan));
        return plan!.Next;
    }
}
