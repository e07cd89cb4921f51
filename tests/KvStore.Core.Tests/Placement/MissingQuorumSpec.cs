using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>Nodes 1 and 6 share one of five racks, so they are never primaries of the same partition.</summary>
public sealed class MissingQuorumSpec
{
    private static readonly Ring Racks = Rings.Of(6, partitions: 64, racks: 5).Next();
    private static readonly NodeId One = Rings.Node(1), Six = Rings.Node(6);

    public static TheoryData<int, int, bool, int, bool> Quorums => new()
    {
        { 2, 0, true, 1, false }, { 2, 0, true, 2, true }, { 2, 1, true, 2, true }, { 2, 2, true, 2, false },
        { 2, 0, false, 2, false }, { 3, 0, true, 2, false }, { 1, 0, true, 1, true }, { 1, 0, false, 1, true },
    };

    [Theory]
    [MemberData(nameof(Quorums))]
    public void Data_and_plans_are_at_risk_if_the_missing_members_form_a_write_quorum(
        int w, int pw, bool sloppy, int missing, bool isAtRisk)
    {
        var ring = Racks.Next(buckets: BucketCatalogue.New(Quorum.Create(3, 2, w, pw: pw, sloppy: sloppy)));
        var down = new[] { One, Six }[..missing];

        var safety = DataSafety.Of(ring, node => down.Contains(node) ? null : NodeDescription.None);
        var removal = Plan(ring, [.. down.Select(node => new RingChange.Remove(node))]);

        Assert.Equal(isAtRisk ? SafetyLevel.AtRisk : SafetyLevel.Degraded, safety.Level);
        Assert.Equal(isAtRisk, safety.Problems[0].Remedy.Contains("--accept-risk", StringComparison.Ordinal));
        Assert.Equal(isAtRisk, removal.IsAtRisk);
    }

    [Fact]
    public void Replacing_both_is_a_risk_that_the_plan_explains()
    {
        var plan = Plan(
            Racks, new RingChange.Replace(One, Rings.Member(7, rack: "r1")) { Level = Racks.Level },
            new RingChange.Replace(Six, Rings.Member(8, rack: "r1")) { Level = Racks.Level });

        Assert.True(plan.IsAtRisk);
        Assert.Contains("among themselves", Assert.Single(plan.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_is_already_being_removed_counts() =>
        Assert.True(Plan(Plan(Racks, new RingChange.Remove(One)).Next, new RingChange.Remove(Six)).IsAtRisk);

    [Fact]
    public void A_member_that_became_unreachable_after_the_plan_counts_at_the_commit()
    {
        var down = new HashSet<NodeId> { One };
        var staged = new StagedChanges(node => !down.Contains(node));
        Assert.Null(staged.Stage(Racks, new RingChange.Remove(One)));
        Assert.Null(staged.Plan(Racks, null, out var plan));
        Assert.False(plan!.IsAtRisk);

        down.Add(Six);

        Assert.Equal(RingRefusal.RiskNotAccepted, staged.Commit(Racks, acceptRisk: false, out _));
    }

    [Fact]
    public void A_removal_does_not_end_while_another_member_may_be_cut_off_with_the_lost_one()
    {
        var removal = Plan(Racks, new RingChange.Remove(One)).Next;
        var accepted = Plan(removal, new RingChange.Remove(Six)).Next;

        Assert.True(StalledChange.MayEnd(removal, node => node == One, _ => null));
        Assert.False(StalledChange.MayEnd(removal, node => node == One || node == Six, _ => null));
        Assert.True(StalledChange.MayEnd(accepted, node => node == One || node == Six, _ => null));
    }

    [Fact]
    public void The_nodes_of_one_site_acknowledge_nothing()
    {
        var ring = Rings.Of(9, partitions: 64, racks: 3).Next().WithSites("r0", "r1", "r2");

        Assert.False(Plan(ring, new RingChange.Remove(One), new RingChange.Remove(Rings.Node(4))).IsAtRisk);
    }

    private static RingPlan Plan(Ring ring, params RingChange[] changes)
    {
        Assert.Null(RingPlanner.Plan(ring, changes, partitionBytes: null, out var plan));
        return plan!;
    }
}
