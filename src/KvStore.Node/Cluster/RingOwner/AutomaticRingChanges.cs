using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Makes the ring changes that need no operator: it drives a committed change to completion by performing the effects of
/// <see cref="MoveCoordinator"/>, updates this node's address, raises the cluster version, and applies the configured sites.
/// Owned by the ring owner, and used only on its thread.
/// <para>Invariant: only the live member with the lowest id starts moves and raises the version. Two nodes that both consider
/// themselves that member are harmless, because the ring log decides.</para>
/// </summary>
internal sealed class AutomaticRingChanges(
    RingOwnerContext context, RingLog rings, MoveCoordinator moves, MemberView members, RingProposals proposals,
    ActorSystem system, ILoggingAdapter log)
{
    /// <summary>The time for which leaving nodes stay after their last move, if a bucket has a change feed.</summary>
    private static readonly TimeSpan ReadersFinishWithin = TimeSpan.FromSeconds(10);

    private readonly ITimeProvider _clock = system.Scheduler;
    private TimeSpan? _steppedAt;
    private TimeSpan? _movedAt;
    private RingEpoch _seenEpoch;
    private TimeSpan _seenSince;
    private bool _hasWarnedOfAddress;
    private string? _siteProblem;

    public void OnTick(Ring ring)
    {
        Relocate(ring);
        Raise(ring);
        AdoptSites(ring);
        ResumeLogs(ring);
        EndAbandonedPause(ring);
        AdvanceMoves();
    }

    /// <summary>Advances the current change, if this node is the move coordinator.</summary>
    public void AdvanceMoves()
    {
        if (rings.Current is not { IsChanging: true } ring || !members.IsMoveCoordinator(ring)) return;
        Run(effects =>
        {
            moves.IsPaced = context.MoveStepInterval() > TimeSpan.Zero;
            if (context.LongestRoundTrip() > TimeSpan.Zero) moves.ObserveSize(ring, members.Self, context.StoredBytes());
            if (moves.Epoch != ring.Epoch) moves.OnRing(ring, members.IsLive, effects);
            else moves.OnTick(members.IsLive, effects);
        });
    }

    public void EndEpoch(RingCommands.EndEpoch request)
    {
        if (rings is { Current: { } ring, IsProposing: false } && ring.Epoch == request.Epoch)
            proposals.ProposeAutomatic(request.Rewinds ? LogRewinds.ResumeAll(ring) : ring.Next());
    }

    public void OnFenced(ReplicaProtocol.ReplicaFenced m) =>
        Run(effects => moves.OnFenced(m.Node, m.Partition, m.Epoch, members.IsLive, effects));

    public void OnImagePrepared(ReplicaProtocol.ImagePrepared m) =>
        Run(effects => moves.OnImagePrepared(m.Node, m.Partition, m.Epoch, members.IsLive, effects));

    public void OnFilled(ReplicaProtocol.ReplicaFilled m) =>
        Run(effects => moves.OnFilled(m.Node, m.Partition, m.Epoch, members.IsLive, effects));

    public void OnStrongDataMoved(ReplicaProtocol.StrongDataMoved m) =>
        Run(effects => moves.OnStrongDataMoved(m.Node, m.Partition, m.Epoch, members.IsLive, effects));

    private void Run(Action<List<MoveEffect>> step)
    {
        var effects = new List<MoveEffect>();
        moves.Observe(_clock.MonotonicClock, context.LongestRoundTrip());
        moves.MayEnd = rings.Current is { } ring && IsReadyToSettle(ring)
            && StalledChange.MayEnd(ring, node => !members.IsUnsuspected(node), members.DescriptionOf);
        step(effects);
        foreach (var effect in effects) Perform(effect);
    }

    /// <summary>A reader that has not finished the lists of two leaving nodes would have to start again.</summary>
    private bool IsReadyToSettle(Ring ring)
    {
        _movedAt = RingSteps.CanSettle(ring) ? _movedAt ?? _clock.MonotonicClock : null;
        var takesLists = !ring.Buckets.WithFeeds.IsEmpty && ring.Members.Any(member => member.Status == RingMemberStatus.Leaving);
        return _clock.MonotonicClock - _movedAt >= (takesLists ? ReadersFinishWithin : TimeSpan.Zero);
    }

    private void Perform(MoveEffect move)
    {
        switch (move)
        {
            case MoveEffect.AskImage image:
                context.Routes.HandoffOf(image.Receiver)
                    .Tell(new ReplicaProtocol.PrepareImage(image.Epoch, image.Partition, image.Sources));
                break;
            case MoveEffect.AskFence fence:
                context.Routes.ReplicasOf(fence.Primary).Tell(new ReplicaProtocol.FenceReplica(fence.Epoch, fence.Partition));
                break;
            case MoveEffect.AskFill fill:
                context.Routes.HandoffOf(fill.Fill.Receiver)
                    .Tell(new ReplicaProtocol.FillReplica(fill.Epoch, fill.Partition, fill.Fill.Sources));
                break;
            case MoveEffect.AskStrongMove strongMove:
                context.Routes.HandoffOf(strongMove.Primary)
                    .Tell(new ReplicaProtocol.MoveStrongData(strongMove.Epoch, strongMove.Partition));
                break;
            case MoveEffect.Propose when _steppedAt + context.MoveStepInterval() - _clock.MonotonicClock is { Ticks: > 0 } pause:
                proposals.AdvanceMovesAfter(pause);
                moves.OnProposalFailed();
                break;
            case MoveEffect.Propose propose:
                _steppedAt = _clock.MonotonicClock;
                proposals.ProposeAutomatic(propose.Ring);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>
    /// Proposes this node's new address if it differs from the one in the ring. Clients and nodes that start later find it
    /// through the ring.
    /// </summary>
    private void Relocate(Ring ring)
    {
        var address = context.Self.Address;
        if (rings.IsProposing || ring.Member(members.Self) is not { } known || known.Address == address) return;
        if (!_hasWarnedOfAddress)
            log.Warning(
                "This node is at {Place}, and the ring has it at {Known}. "
                + "It is not ready until a majority of the nodes has agreed on the new address. "
                + "If the old address is right, change akka.remote.dot-netty.tcp back and restart the node.",
                address, known.Address);
        _hasWarnedOfAddress = true;
        proposals.ProposeAutomatic(RingSteps.Relocate(ring, members.Self, address));
    }

    /// <summary>After a readmission, logs may end at different times, and may lack numbers that they gave out.</summary>
    private void ResumeLogs(Ring ring)
    {
        var isDue = ring.Rewinds.Count < context.RequiredRewinds;
        if (isDue && !rings.IsProposing) proposals.ProposeAutomatic(LogRewinds.ResumeAll(ring));
    }

    /// <summary>The node that has paused buckets may have failed. Any next ring ends the pause, and voids its count.</summary>
    private void EndAbandonedPause(Ring ring)
    {
        if (ring.Paused.IsEmpty) return;
        if (ring.Epoch != _seenEpoch)
        {
            _seenEpoch = ring.Epoch;
            _seenSince = _clock.MonotonicClock;
        }
        var isAbandoned = _clock.MonotonicClock - _seenSince >= context.LongestPause;
        if (isAbandoned && !rings.IsProposing && members.IsMoveCoordinator(ring)) proposals.ProposeAutomatic(ring.Next());
    }

    /// <summary>Gives the configured sites to a cluster that was founded without any, as soon as it can have them.</summary>
    private void AdoptSites(Ring ring)
    {
        if (context.WantedSites.IsEmpty || ring.ChosenSites is not null || rings.IsProposing) return;
        var problem = RingSteps.ChangeSites(ring, context.WantedSites, out var next);
        if (problem is null) proposals.ProposeAutomatic(next!);
        else if (problem != _siteProblem)
            log.Warning(
                "{Setting} is not in effect, so a write may be in one site only. {Problem}",
                SettingNames.Reword(system, "kv-store.cluster.sites"), problem);
        _siteProblem = problem;
    }

    /// <summary>
    /// Proposes a higher cluster version once every member supports it. An unreachable member prevents this, because it may be
    /// changing release.
    /// </summary>
    private void Raise(Ring ring)
    {
        if (!rings.IsProposing && members.IsMoveCoordinator(ring) && RingSteps.Raise(ring, members.HighestOf) is { } next)
            proposals.ProposeAutomatic(next);
    }
}
