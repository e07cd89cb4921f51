using Akka.Actor;
using Akka.Event;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Executes operators' <see cref="RingCommands"/>: it stages and plans changes on this node, and hands valid ones to
/// <see cref="RingProposals"/>. Owned by the ring owner, and used only on its thread.
/// <para>Invariants: (1) a command is validated against the current ring before it is proposed; (2) repeating a staged join or
/// replacement succeeds and changes nothing.</para>
/// </summary>
/// <param name="rings">The ring log.</param>
/// <param name="members">This node's view of the members.</param>
/// <param name="proposals">Proposes a change, and replies when it is settled.</param>
/// <param name="context">The ring owner's dependencies.</param>
/// <param name="children">Starts children of the ring owner.</param>
/// <param name="log">The ring owner's log.</param>
internal sealed class RingCommandHandler(
    RingLog rings, MemberView members, RingProposals proposals, RingOwnerContext context, IActorRefFactory children,
    ILoggingAdapter log)
{
    private const int MaxLostPauses = 2;

    private readonly StagedChanges _staged = new(members.IsUnsuspected);

    /// <summary>The disks of the nodes whose join is staged. Each of their repeated requests renews it.</summary>
    private readonly Dictionary<NodeId, DiskUse> _joinerDisks = [];

    private readonly JoinRequests _joinRequests = new();

    public StagedChanges Staged => _staged;

    private RingEpoch Epoch => rings.Current?.Epoch ?? RingEpoch.None;

    public void OnRing(Ring ring)
    {
        _staged.OnRing(ring);
        _joinerDisks.Clear();
    }

    public void OnTick() => _joinRequests.OnTick(_staged.Changes);

    public RingCommands.RingStatus Status()
    {
        var moving = 0;
        var waiting = 0;
        foreach (var phase in rings.Current?.Phases ?? [])
        {
            if (phase == MovePhase.Waiting) waiting++;
            else if (phase is not (MovePhase.None or MovePhase.Done)) moving++;
        }
        return new RingCommands.RingStatus(rings.Current, _staged.Changes, rings.IsProposing, moving, waiting);
    }

    public RingCommands.Answered Stage(RingChange change) => ReplyOf(Stage(change, ClusterId.None));

    /// <summary>Stages the request of a joining node. Returns null on success, or the reason for a refusal.</summary>
    public RingRefusal? Stage(NodeProtocol.StageChange request)
    {
        var refusal = Stage(request.Change, request.JoiningNodeCluster);
        if (refusal is null) _joinRequests.OnRequest(request.Change.Node);
        if (refusal is null && request.Disk is { } disk) _joinerDisks[request.Change.Node] = disk;
        return refusal;
    }

    /// <summary>Stages a change. Returns null on success, or the reason for a refusal.</summary>
    private RingRefusal? Stage(RingChange change, ClusterId joiningNodeCluster)
    {
        if (rings.Current is not { } ring) return RingRefusal.NotMember;
        if (_staged.Contains(change)) return null; // a joining node repeats its request
        // The node may have restarted since, at another address or with another release.
        if (change is RingChange.Join && _staged.JoinOf(change.Node) is { } earlier) _staged.Remove(ring, earlier);
        var refusal = _staged.Stage(ring, change, joiningNodeCluster);
        if (refusal is null) log.Info("Staged: {Change}", change);
        return refusal;
    }

    public RingCommands.Answered StageReplace(NodeId lost, NodeId joiningNode) =>
        _staged.HasReplacement(lost, joiningNode) ? ReplyOf(null)
        : _staged.JoinOf(joiningNode) is { } join ? ReplyOf(_staged.StageReplacement(rings.Current!, lost, join))
        : Refused(
            "That node has not asked this one to join. Nothing was changed. "
            + "Start it with this node in kv-store.cluster.seeds, then try again.");

    public RingCommands.Answered Clear()
    {
        _staged.Clear();
        _joinerDisks.Clear();
        return ReplyOf(null);
    }

    public RingCommands.Planned Plan()
    {
        if (rings.Current is not { } ring) return new RingCommands.Planned(null, RingRefusalMessages.Of(RingRefusal.NotMember));
        var refusal = _staged.Plan(ring, partitionBytes: null, out var plan);
        if (plan is not null)
        {
            var shortages = MembershipGuards.SpaceWarnings(FactsOf(ring), plan, _joinerDisks);
            plan = plan with { Warnings = [.. plan.Warnings, .. shortages] };
            if (LacksReceiver(plan) is { } objection) plan = plan with { Warnings = [.. plan.Warnings, objection] };
        }
        return new RingCommands.Planned(plan, refusal is { } why ? RingRefusalMessages.Of(why) : "");
    }

    public void Commit(RingCommands.Commit commit, IActorRef requester)
    {
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else if (_staged.NeedsPlan)
            requester.Tell(Refused(
                "The staged changes have no plan yet. Nothing was changed. Run kv plan, review the plan, and then commit it."));
        else if (_staged.Commit(ring, commit.AcceptRisk, out var next) is { } refusal) requester.Tell(ReplyOf(refusal));
        else if (!commit.AcceptRisk && LacksReceiver(_staged.Shown!) is { } objection)
            requester.Tell(Refused($"{objection} Nothing was changed. With --accept-risk, the change starts nevertheless."));
        else Propose(commit, requester, next!);
    }

    public void Cancel(IActorRef requester)
    {
        if (rings.Current is not { IsChanging: true } ring) requester.Tell(ReplyOf(RingRefusal.NothingStaged));
        else if (RingSteps.Cancel(ring, out var next) is { } refusal) requester.Tell(ReplyOf(refusal));
        else Propose(RingCommands.Cancel.Instance, requester, next!);
    }

    public void ChangeBucket(RingCommands.ChangeBucket change, IActorRef requester)
    {
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else if (change.Vacant is null && BucketRenewal.AtRisk(ring.Buckets, change.Change) is [_, ..] atRisk
            && context.Coordinator() is not null)
            children.ActorOf(EmptyBucketsCheck.Props(context, atRisk, change, requester, pausesWrites: false));
        else if (change.PausedAt is { } pausedAt && pausedAt != ring.Epoch) OnPauseLost(change, requester);
        else ChangeCountedBucket(ring, change, requester);
    }

    public void PauseWrites(RingCommands.PauseWrites pause, IActorRef requester)
    {
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else Propose(pause, requester, ring.NextPausing(pause.Buckets));
    }

    public void ChangeAccounts(RingCommands.ChangeAccounts change, IActorRef requester)
    {
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else if (RingSteps.ChangeAccounts(ring, change.Change, out var next) is { } refusal)
            requester.Tell(Refused(refusal.Message) with { Problem = refusal.Problem });
        else Propose(change, requester, next!);
    }

    public void SetMembership(RingCommands.SetMembership command, IActorRef requester)
    {
        var mode = command.IsAutomatic ? MembershipMode.Automatic : MembershipMode.Manual;
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else Propose(command, requester, ring.Next(membership: mode));
    }

    public void SetSites(RingCommands.SetSites command, IActorRef requester)
    {
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else if (RingSteps.ChangeSites(ring, command.Sites, out var next) is { } problem)
            requester.Tell(Refused($"{problem} Nothing was changed."));
        else Propose(command, requester, next!);
    }

    public void LeaveNow(RingCommands.LeaveNow command, IActorRef requester)
    {
        if (rings.Current is not { } ring) requester.Tell(ReplyOf(RingRefusal.NotMember));
        else if (ring.Member(members.Self) is not { Stays: true }) requester.Tell(ReplyOf(null));
        else if (RingPlanner.Plan(ring, [new RingChange.Leave(members.Self)], partitionBytes: null, out var plan) is { } refusal)
            requester.Tell(ReplyOf(refusal));
        else if ((MembershipGuards.ForbidsLeaving(plan!, members.IsUnsuspected) ?? FillsDisk(plan!)) is { } objection)
            requester.Tell(Refused(
                $"This node does not leave: {objection} Nothing was changed. "
                + $"To decide yourself, run kv leave {members.Self.Short()} and kv plan."));
        else Propose(command, requester, plan!.Next);
    }

    private void ChangeCountedBucket(Ring ring, RingCommands.ChangeBucket change, IActorRef requester)
    {
        var vacant = change.Vacant ?? [];
        var problem = BucketRenewal.Apply(ring, change.Change, vacant, out var next)?.Words;
        problem ??= ProblemWithAbsentMembers(ring, next!, renewsBuckets: !vacant.IsEmpty);
        if (problem is not null)
        {
            requester.Tell(Refused(problem));
            if (change.PausedAt is not null) proposals.ProposeAutomatic(ring.Next());
            return;
        }

        // The first count only keeps a bucket that is in use from being paused. Clients may have written since.
        var needsPause = change.PausedAt is null && !vacant.IsEmpty;
        if (!needsPause) Propose(change, requester, next!);
        else children.ActorOf(EmptyBucketsCheck.Props(context, vacant, change, requester, pausesWrites: true));
    }

    /// <summary>Returns why a bucket change could delete a write that unreachable members acknowledge, or null.</summary>
    private string? ProblemWithAbsentMembers(Ring ring, Ring next, bool renewsBuckets)
    {
        var absent = ring.Voters().Where(node => !members.IsLive(node)).ToList();
        if (renewsBuckets) return BucketRenewal.ProblemOf(absent);

        // This node is itself cut off, or has just started. The change is decided only if the majority is reachable after all,
        // so the nodes on this side are those that the majority would count as absent.
        var present = ring.Voters().Except(absent).ToList();
        var isCutOff = present.Count < ring.Majority;
        if (isCutOff && MissingQuorum.OfDeletion(ring, next, present) is null) return null;
        return MissingQuorum.OfDeletion(ring, next, absent) is { } quorum ? RingRefusalMessages.DeletionRefused(quorum) : null;
    }

    /// <summary>Another ring has followed the paused one, so the count is void.</summary>
    private void OnPauseLost(RingCommands.ChangeBucket change, IActorRef requester)
    {
        if (change.LostPauses == MaxLostPauses) requester.Tell(ReplyOf(RingRefusal.ChangeInProgress));
        else ChangeBucket(new RingCommands.ChangeBucket(change.Change) { LostPauses = change.LostPauses + 1 }, requester);
    }

    /// <summary>With manual membership, a lack of space never refuses a change.</summary>
    private string? FillsDisk(RingPlan plan) =>
        plan.Base.IsAutomatic ? MembershipGuards.FillsDisk(FactsOf(plan.Base), plan) : null;

    private string? LacksReceiver(RingPlan plan) => MembershipGuards.LacksReceiver(
        plan, node => plan.Base.Contains(node) ? members.IsUnsuspected(node) : !_joinRequests.HasStopped(node, plan.Base));

    private MembershipFacts FactsOf(Ring ring) => new(ring, members.DescriptionOf, _ => null, [], TimeSpan.Zero);

    private void Propose(object command, IActorRef requester, Ring next)
    {
        if (!proposals.TryPropose(command, requester, next)) requester.Tell(ReplyOf(RingRefusal.ChangeInProgress));
    }

    private RingCommands.Answered ReplyOf(RingRefusal? refusal) =>
        refusal is { } why ? Refused(RingRefusalMessages.Of(why)) : new(RingCommands.Outcome.Done, "", Epoch);

    private RingCommands.Answered Refused(string message) => new(RingCommands.Outcome.Refused, message, Epoch);
}
