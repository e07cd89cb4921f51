using Akka.Actor;
using Akka.Event;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Collects the facts for the <see cref="MembershipPolicy"/>, publishes its waits, and proposes its plans. Every member applies
/// the policy, so that each can explain the waits. Owned by the ring owner, and used only on its thread.
/// <para>Invariant: with automatic membership only the move coordinator proposes; otherwise the member that was asked.</para>
/// </summary>
internal sealed class AutomaticMembership(
    RingOwnerContext context, RingLog rings, MemberView members, RingProposals proposals, StagedChanges staged,
    IActorRef self, ITimeProvider clock, ILoggingAdapter log)
{
    private const int TicksBetweenMeasurements = 10;

    /// <summary>A decision may compute a plan, so it is not repeated at every tick.</summary>
    private const int TicksBetweenDecisions = 2;

    private readonly Absences _absences = new();
    private readonly Returns _returns = new();
    private readonly Applicants _applicants = new();
    private bool _wasAutomatic;
    private long _ticks;

    public void OnApplication(NodeProtocol.Apply request)
    {
        if (rings.Current is not { IsAutomatic: true } ring || request.Cluster != ring.Cluster) return;
        _applicants.OnRequest(request.Join, request.Replaces, clock.MonotonicClock, request.Disk);
        if (request.IsRelayed) return;
        foreach (var member in ring.Members.Where(member => member.Id != members.Self && members.IsLive(member.Id)))
            context.Routes.RingOf(member.Id).Tell(request with { IsRelayed = true }, ActorRefs.NoSender);
    }

    /// <summary>Handles the request of a node whose own settings ask for its admission.</summary>
    public void OnAdmit(FormationProtocol.Admit request)
    {
        if (rings.Current is { IsAutomatic: false } && staged.JoinOf(request.From) is { } join)
            _applicants.OnRequest(join, request.Replaces, clock.MonotonicClock);
    }

    public void OnTick(Ring ring)
    {
        if (!ring.Contains(members.Self)) return;
        _returns.OnTick(context.Reachability.Opinion.Unreachable, clock.MonotonicClock);
        if (ring.IsAutomatic != _wasAutomatic)
        {
            _wasAutomatic = ring.IsAutomatic;
            _ticks = 0;
            _applicants.Clear();
        }
        var coordinator = members.MoveCoordinatorOf(ring);
        _absences.OnTick(context.Reachability.Absent, coordinator, clock.MonotonicClock);
        if (_ticks % TicksBetweenMeasurements == 0) context.MeasureDisk(self);
        if (ring.Membership == MembershipMode.Unset && context.WantsAutomaticMembership
            && coordinator == members.Self && !rings.IsProposing)
            proposals.ProposeAutomatic(ring.Next(membership: MembershipMode.Automatic));
        if (_ticks++ % TicksBetweenDecisions == 0) Decide(ring, acts: !ring.IsAutomatic || coordinator == members.Self);
    }

    private void Decide(Ring ring, bool acts)
    {
        var applicants = _applicants.For(ring, clock.MonotonicClock);
        var (plan, waits) = MembershipPolicy.Decide(
            new MembershipFacts(ring, DescriptionOf, _absences.Of, applicants, context.RemoveAfter)
            {
                HasStagedChange = staged.Changes.Any(change => change is not RingChange.Join),
                HasJustReturned = _returns.Contains,
            });
        // A member counts as missing until its first heartbeat, which is not worth reporting.
        waits = [.. waits.Where(wait => !members.IsLive(wait.Node))];
        var known = context.Waits.Value;
        context.Waits.Value = waits;
        if (!acts) return;
        foreach (var wait in waits.ExceptBy(known.Select(one => (one.Node, one.Why)), one => (one.Node, one.Why)))
        {
            var needsOperator = wait.Remaining is null && (!ring.IsAutomatic || _absences.Of(wait.Node) is not null);
            if (needsOperator) log.Warning("Node {Node} {Why}", wait.Node, wait.Why);
            else log.Info("Node {Node} {Why}", wait.Node, wait.Why);
        }
        if (plan is null || rings.IsProposing) return;
        log.Info("Changing the members automatically: {Changes}", string.Join(", ", plan.Changes));
        foreach (var warning in SiteRules.Warnings(plan.Next)) log.Warning("After this change of the members: {0}", warning);
        proposals.ProposeAutomatic(plan.Next);
    }

    /// <summary>With manual membership, a node that has not gossiped yet must not be replaced at once.</summary>
    private NodeDescription? DescriptionOf(NodeId node) => !members.IsUnsuspected(node)
        ? null
        : context.Descriptions.Of(node) ?? (_wasAutomatic ? null : NodeDescription.None);
}
