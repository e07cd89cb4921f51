using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>What one node knows when it applies the <see cref="MembershipPolicy"/>.</summary>
/// <param name="Ring">The current ring.</param>
/// <param name="DescriptionOf">Returns a member's description, or null if it is unreachable or has sent none.</param>
/// <param name="AbsenceOf">Returns a member's time in <see cref="Absences"/>.</param>
/// <param name="Applicants">The nodes that ask to be admitted.</param>
/// <param name="RemoveAfter">The absence after which a member is overdue.</param>
internal sealed record MembershipFacts(
    Ring Ring, Func<NodeId, NodeDescription?> DescriptionOf, Func<NodeId, TimeSpan?> AbsenceOf,
    IReadOnlyList<Applicant> Applicants, TimeSpan RemoveAfter)
{
    /// <summary>Whether an operator has staged more than joins on this node, which a new ring would discard.</summary>
    public bool HasStagedChange { get; init; }

    /// <summary>Selects the members that are among the <see cref="Returns"/>.</summary>
    public Func<NodeId, bool> HasJustReturned { get; init; } = _ => false;

    /// <summary>The unreachable members that have not been declared lost.</summary>
    public IEnumerable<RingMember> Missing =>
        Ring.Members.Where(member => !Ring.IsLost(member.Id) && DescriptionOf(member.Id) is null);
}

/// <param name="Plan">The change to make now, or null.</param>
/// <param name="Waits">The nodes that are not admitted or removed yet.</param>
internal sealed record MembershipDecision(RingPlan? Plan, IReadOnlyList<MembershipWait> Waits);

/// <param name="Node">An applicant or a missing member.</param>
/// <param name="Why">Sentences that follow the node's name.</param>
/// <param name="Remaining">The time left, if it waits for a timer.</param>
internal sealed record MembershipWait(NodeId Node, string Why, TimeSpan? Remaining = null);
