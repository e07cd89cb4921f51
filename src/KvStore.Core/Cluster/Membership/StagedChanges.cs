using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// The ring changes that an operator has staged on one node and not yet committed. Staging has no effect on the cluster, and does
/// not survive a restart. Not thread-safe.
/// <para>Invariant: a commit results in exactly the members and owners of the plan that was shown.</para>
/// </summary>
/// <param name="isReachable">Selects the members that are up; null if all are.</param>
internal sealed class StagedChanges(Func<NodeId, bool>? isReachable = null)
{
    private readonly List<RingChange> _changes = [];
    private RingPlan? _plan;

    /// <summary>The staged changes, in the order in which they were added.</summary>
    public ImmutableArray<RingChange> Changes => [.. _changes];

    /// <summary>The plan that was shown, or null if the changes have none.</summary>
    public RingPlan? Shown => _plan;

    /// <summary>Whether changes are staged that have not been planned.</summary>
    public bool NeedsPlan => _plan is null && _changes.Count > 0;

    /// <summary>Returns true if a change is staged. A join also counts as staged once it has become a replacement.</summary>
    public bool Contains(RingChange change) =>
        _changes.Contains(change)
        || (change is RingChange.Join && _changes.OfType<RingChange.Replace>().Any(replace => replace.Member.Id == change.Node));

    /// <summary>Returns a node's staged join, or null if there is none.</summary>
    public RingChange.Join? JoinOf(NodeId node) => _changes.OfType<RingChange.Join>().FirstOrDefault(join => join.Node == node);

    public bool HasReplacement(NodeId lost, NodeId joiningNode) =>
        _changes.OfType<RingChange.Replace>().Any(replace => replace.Lost == lost && replace.Member.Id == joiningNode);

    /// <summary>Stages one change. Returns null on success, or the reason for a refusal, which changes nothing.</summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="change">The requested change.</param>
    /// <param name="joiningNodeCluster">The cluster that a joining node reports having belonged to; none for a new node.</param>
    public RingRefusal? Stage(Ring ring, RingChange change, ClusterId joiningNodeCluster = default)
    {
        if (!joiningNodeCluster.IsNone && joiningNodeCluster != ring.Cluster)
            return RingRefusal.OtherCluster;
        if (ring.IsChanging && !RingPlanner.IsAllowedDuringChange(ring, change))
            return RingRefusal.ChangeInProgress;
        if (RingPlanner.RefuseOne(ring, change) is { } refusal)
            return refusal;
        if (_changes.Any(other => Touched(other).Intersect(Touched(change)).Any()))
            return RingRefusal.Overlapping;
        _changes.Add(change);
        _plan = null;
        return null;
    }

    /// <summary>
    /// Turns a staged join into the replacement of a lost node. Returns null on success, or the reason for a refusal, after which
    /// the join remains staged.
    /// </summary>
    public RingRefusal? StageReplacement(Ring ring, NodeId lost, RingChange.Join join)
    {
        var before = Changes;
        Remove(ring, join);
        var refusal = Stage(ring, new RingChange.Replace(lost, join.Member) { Level = join.Level });
        if (refusal is not null)
            Restage(ring, before);
        return refusal;
    }

    /// <summary>Discards one change and the plan. The other changes are validated again.</summary>
    public void Remove(Ring ring, RingChange change) => Restage(ring, Changes.Remove(change));

    /// <summary>Plans the staged changes. Returns null on success, or the reason for a refusal.</summary>
    public RingRefusal? Plan(Ring ring, IReadOnlyList<long>? partitionBytes, out RingPlan? plan)
    {
        var refusal = RingPlanner.Plan(ring, _changes, partitionBytes, out plan, isReachable);
        _plan = plan;
        return refusal;
    }

    /// <summary>Produces the ring to propose for the latest plan. Returns null on success, or the reason for a refusal.</summary>
    public RingRefusal? Commit(Ring ring, bool acceptRisk, out Ring? next)
    {
        next = null;
        if (_plan is null)
            return RingRefusal.NothingStaged;
        if (ring.IsChanging && !_plan.Base.IsChanging)
            return RingRefusal.ChangeInProgress;
        var plan = _plan.Base.IsSameAs(ring) ? _plan : PlanAgain(_plan, ring);
        if (plan is null)
            return RingRefusal.PlanOutdated;

        // A member may have become unreachable since the plan was shown.
        var isAtRisk = plan.IsAtRisk || MissingQuorum.Of(plan, isReachable) is not null;
        if (isAtRisk && !acceptRisk)
            return RingRefusal.RiskNotAccepted;
        next = plan.Next;
        return null;
    }

    /// <summary>Discards the staged changes that a new ring has started, completed or ruled out.</summary>
    public void OnRing(Ring ring)
    {
        var discarded = _changes.RemoveAll(change =>
            (ring.IsChanging && !RingPlanner.IsAllowedDuringChange(ring, change))
            || RingPlanner.RefuseOne(ring, change) is RingRefusal.AlreadyMember or RingRefusal.WasRemoved
                or RingRefusal.NotMember or RingRefusal.UnknownSite);
        if (discarded > 0)
            _plan = null;
    }

    /// <summary>Discards all staged changes, because the operator cancelled them or they were committed.</summary>
    public void Clear()
    {
        _changes.Clear();
        _plan = null;
    }

    private void Restage(Ring ring, ImmutableArray<RingChange> changes)
    {
        Clear();
        foreach (var change in changes)
            Stage(ring, change);
    }

    /// <summary>
    /// Partitions keep moving, and clients flush databases, while the operator reads a plan. Returns it for the newer ring, or
    /// null if the operator would now read something else.
    /// </summary>
    private RingPlan? PlanAgain(RingPlan shown, Ring ring)
    {
        var refusal = RingPlanner.Plan(ring, _changes, partitionBytes: null, out var plan, isReachable);
        if (refusal is not null)
            return null;
        var hasSameResult =
            plan!.Next.Members.SequenceEqual(shown.Next.Members) && plan.Next.NextOwners.SequenceEqual(shown.Next.NextOwners);
        if (!hasSameResult)
            return null;

        // If, for example, a strong bucket is created meanwhile, the operator would accept a risk that the plan did not mention.
        // During a change, each step can alter the warnings, so no plan would last until its commit.
        var hasNewWarning = !shown.Base.IsChanging && plan.Warnings.Except(shown.Warnings).Any();
        return hasNewWarning ? null : plan;
    }

    private static IEnumerable<NodeId> Touched(RingChange change) =>
        change is RingChange.Replace replace ? [change.Node, replace.Member.Id] : [change.Node];
}
