using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;

namespace KvStore.Node.Membership;

/// <summary>
/// This node's view of the members: which are live, which cluster versions they support, and which one coordinates moves. It has
/// no state of its own. Owned by the ring owner, and used only on its thread.
/// </summary>
internal sealed class MemberView(RingOwnerContext context, RingLog rings)
{
    public NodeId Self => context.Self.Id;

    /// <summary>Whether the failure detector considers a node alive. Its link may still be closed.</summary>
    public bool IsUnsuspected(NodeId node) => node == Self || context.Reachability.IsUnsuspected(node);

    /// <summary>Returns whether a member is reachable. One that an operator has declared lost never counts as live.</summary>
    public bool IsLive(NodeId node) =>
        rings.Current?.Member(node) is { Status: not RingMemberStatus.Removing } && IsUnsuspected(node);

    public NodeDescription? DescriptionOf(NodeId node) => context.Descriptions.Of(node);

    /// <summary>Returns the live member with the lowest id.</summary>
    public NodeId MoveCoordinatorOf(Ring ring) => ring.Members.Select(member => member.Id).FirstOrDefault(IsLive);

    public bool IsMoveCoordinator(Ring ring) => MoveCoordinatorOf(ring) == Self;

    /// <summary>
    /// Returns the highest cluster version that a node supports. A downgraded node is reachable before its first heartbeat, while
    /// its description is still that of the newer release, so the handshake's version caps the result.
    /// </summary>
    public int HighestOf(NodeId node) =>
        node == Self ? context.Highest
        : IsLive(node) && context.Descriptions.Of(node) is { } description
        ? Math.Min(description.Level, context.HandshakeVersionOf(node)) : 0;
}
