using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class FormerAddressesSpec
{
    private static readonly Ring First = Rings.Of(4, 64);
    private readonly FormerAddresses _places = new();

    public FormerAddressesSpec() => _places.OnRing(First);

    [Fact]
    public void Silence_alone_never_makes_an_address_a_former_address()
    {
        Assert.All(First.Members, member => Assert.False(_places.IsFormer(member.Address)));
        Assert.False(_places.IsFormer("elsewhere:4053"));
    }

    [Fact]
    public void The_address_of_a_node_removed_from_the_ring_becomes_a_former_address()
    {
        _places.OnRing(Without(4));

        Assert.True(_places.IsFormer("node-4:4053"));
        Assert.False(_places.IsFormer("node-3:4053"));
    }

    [Fact]
    public void An_older_ring_is_ignored()
    {
        _places.OnRing(Without(4));

        _places.OnRing(First);

        Assert.True(_places.IsFormer("node-4:4053"));
    }

    [Fact]
    public void A_node_that_moves_makes_its_address_a_former_one_and_may_return_to_it()
    {
        _places.OnStarted(Rings.Node(2), start: 2, "new:1");
        Assert.True(_places.IsFormer("node-2:4053"));
        Assert.False(_places.IsFormer("new:1"));

        _places.OnStarted(Rings.Node(2), start: 1, "node-2:4053");
        Assert.True(_places.IsFormer("node-2:4053"));

        _places.OnStarted(Rings.Node(2), start: 3, "node-2:4053");
        Assert.Equal((false, true), (_places.IsFormer("node-2:4053"), _places.IsFormer("new:1")));
    }

    [Fact]
    public void The_address_of_a_lost_node_is_not_a_former_address_if_its_replacement_uses_it()
    {
        var joiningNode = Rings.Member(5) with { Address = "node-4:4053" };
        Assert.Null(RingPlanner.Plan(First, [new RingChange.Replace(Rings.Node(4), joiningNode)], null, out var plan));
        _places.OnRing(plan!.Next);
        _places.OnRing(Settled(plan.Next));

        Assert.False(_places.IsFormer("node-4:4053"));
    }

    private static Ring Without(int node)
    {
        Assert.Null(RingPlanner.Plan(First, [new RingChange.Leave(Rings.Node(node))], null, out var plan));
        return Settled(plan!.Next);
    }

    private static Ring Settled(Ring ring)
    {
        while (!RingSteps.CanSettle(ring))
        {
            ring = RingSteps.Advance(ring, ring.Partitions
                .Where(partition => ring.PhaseOf(partition) is not (MovePhase.None or MovePhase.Done))
                .ToDictionary(partition => partition, partition => ring.PhaseOf(partition) + 1));
        }

        return RingSteps.Settle(ring);
    }
}
