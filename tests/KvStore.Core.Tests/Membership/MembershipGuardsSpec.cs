using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

/// <summary>Tests single objections. <see cref="MembershipPolicySpec"/> tests the decisions that combine them.</summary>
public sealed class MembershipGuardsSpec
{
    private static readonly Ring Four = Rings.Of(4, 64).Next();

    [Fact]
    public void A_node_leaves_only_while_all_members_are_reachable()
    {
        var plan = Leave();

        var objection = MembershipGuards.ForbidsLeaving(plan, Nodes.Without(Rings.Node(1)));

        Assert.Equal($"node {Rings.Node(1).Short()} is unreachable. Start it.", objection);
        Assert.Null(MembershipGuards.ForbidsLeaving(plan, Nodes.AllReachable));
    }

    [Fact]
    public void A_plan_lacks_a_receiver_that_is_unreachable_but_not_one_that_it_removes()
    {
        var removal = PlanOf(Four, new RingChange.Remove(Rings.Node(4)));

        Assert.Null(MembershipGuards.LacksReceiver(removal, Nodes.Without(Rings.Node(4))));
        Assert.EndsWith("stage its removal too.", MembershipGuards.LacksReceiver(removal, Nodes.Without(Rings.Node(1))));
    }

    [Fact]
    public void A_plan_lacks_a_joining_node_that_has_stopped_repeating_its_request()
    {
        var join = new RingChange.Join(Rings.Member(5));
        var requests = new JoinRequests();
        requests.OnRequest(join.Node);
        for (var tick = 0; tick < 40; tick++) requests.OnTick([join]);
        Assert.Null(Objection());

        requests.OnTick([join]);
        Assert.EndsWith("discard its join with kv clear.", Objection());

        requests.OnRequest(join.Node);
        Assert.Null(Objection());

        string? Objection() => MembershipGuards.LacksReceiver(PlanOf(Four, join), node => !requests.HasStopped(node, Four));
    }

    [Fact]
    public void A_low_write_quorum_does_not_keep_a_lost_node_that_has_served_no_partition()
    {
        var weak = new BucketChange.Create(BucketName.Create("weak"), BucketPolicy.Siblings, Quorum.Create(3, 3, 1));
        Assert.Null(RingSteps.ChangeBucket(Four, weak, out var ring));
        var joining = PlanOf(ring!, new RingChange.Join(Rings.Member(5))).Next;

        Assert.NotNull(MembershipGuards.HasWeakWrites(joining, lost: [Rings.Node(1)]));
        Assert.Null(MembershipGuards.HasWeakWrites(joining, lost: [Rings.Node(5)]));
    }

    [Fact]
    public void A_removal_does_not_wait_for_hints_while_partitions_move()
    {
        var holder = new NodeDescription { HintsFor = [Rings.Node(2)] };
        var facts = new MembershipFacts(Four, _ => holder, _ => null, [], MembershipPolicy.DefaultRemoveAfter);

        Assert.NotNull(MembershipGuards.AwaitsHints(facts, lost: [Rings.Node(1)]));
        Assert.Null(MembershipGuards.AwaitsHints(facts with { Ring = Leave().Next }, lost: [Rings.Node(1)]));
    }

    [Fact]
    public void A_removal_waits_for_a_node_that_has_missed_writes_without_hints()
    {
        var behind = Four.Members[1].Id;
        var holder = new NodeDescription { Lag = new CopyLag(0, [behind]) };

        var objection = MembershipGuards.AwaitsHints(FactsOf(Four, _ => holder), lost: [Four.Members[0].Id]);

        Assert.StartsWith($"node {behind.Short()} is receiving the writes", objection, StringComparison.Ordinal);
        Assert.Null(MembershipGuards.AwaitsHints(FactsOf(Four, _ => holder), lost: [behind]));
    }

    [Fact]
    public void An_unreachable_member_does_not_hide_the_hints_of_the_others()
    {
        var last = Four.Members[^1].Id;
        var holder = new NodeDescription { HintsFor = [Four.Members[1].Id] };
        var facts = FactsOf(Four, node => node == last ? holder : null);

        Assert.StartsWith($"node {last.Short()} has hints", MembershipGuards.AwaitsHints(facts, lost: [Four.Members[0].Id]));
    }

    [Fact]
    public void A_plan_lacks_sources_while_a_primary_of_a_moving_partition_is_unreachable()
    {
        var down = Rings.Node(1);
        var facts = FactsOf(Four, node => node == down ? null : new NodeDescription());

        Assert.Equal($"node {down.Short()} is unreachable too. Start it.", MembershipGuards.LacksSources(facts, Leave()));
    }

    [Fact]
    public void An_applicant_must_report_its_free_space()
    {
        var facts = FactsOf(Four.Next(membership: MembershipMode.Automatic), _ => new NodeDescription());
        var applicant = new Applicant(new RingChange.Join(Rings.Member(5)), Replaces: "", TimeSpan.Zero);

        Assert.Equal("it has not reported its free space.", MembershipGuards.LacksSpace(facts, applicant, partitions: 1));
    }

    private static MembershipFacts FactsOf(Ring ring, Func<NodeId, NodeDescription?> descriptionOf) =>
        new(ring, descriptionOf, _ => null, [], MembershipPolicy.DefaultRemoveAfter);

    private static RingPlan Leave() => PlanOf(Four, new RingChange.Leave(Rings.Node(4)));

    private static RingPlan PlanOf(Ring ring, RingChange change)
    {
        Assert.Null(RingPlanner.Plan(ring, [change], null, out var plan));
        return plan!;
    }
}
