using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Termination.TerminationStep;

namespace KvStore.Core.Termination;

/// <summary>
/// Decides what a node in a Kubernetes StatefulSet does after SIGTERM. Kubernetes sends the same signal for a restart and for
/// scaling down, and may send it to several pods at once. Pure; an instance lives for one decision.
/// <para>Invariants: (1) a node leaves only if the API has shown that its pod is deleted and will not be created again, while
/// other pods remain; (2) the terminating pods have a total order, so they never wait for each other.</para>
/// </summary>
/// <param name="Ring">The current ring.</param>
/// <param name="Self">This node.</param>
/// <param name="StatefulSet">The name of the StatefulSet.</param>
/// <param name="Ordinal">The ordinal of this node's pod.</param>
/// <param name="DescriptionOf">Returns the description of a member, which may be this node, or null if it is unreachable.</param>
internal sealed record TerminationPolicy(
    Ring Ring, NodeId Self, string StatefulSet, int Ordinal, Func<NodeId, NodeDescription?> DescriptionOf)
{
    /// <summary>
    /// How long a deleted pod serves in any case. Services need that time to stop sending it new connections. It also exceeds the
    /// resolution of deletion times, so a pod that is deleted after this one has decided has a later time.
    /// </summary>
    public static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(5);

    /// <summary>The part of the grace period that is kept for a clean stop.</summary>
    public static readonly TimeSpan TimeToStop = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan WaitForApi = TimeSpan.FromMinutes(5);

    /// <summary>Enough for a node to stop, and for the others to notice.</summary>
    private static readonly TimeSpan WaitForApiPerOrdinal = TimeSpan.FromSeconds(30);

    /// <summary>Whether this node is cut off, or cannot serve for another reason, so that no client would miss it.</summary>
    public bool IsOutOfService { get; init; }

    public bool CanBeSpared => StopIfSpared() is Stop;

    private IEnumerable<RingMember> Others => Ring.Members.Where(member => member.Id != Self);

    public TerminationStep Decide(StatefulSetState set)
    {
        // All pods stop, so nobody could take the data. If each waited until it could be spared, all but one would wait forever.
        if (set.Replicas == 0) return new Stop("all pods are stopping");

        // A failed liveness probe and a machine's shutdown also send SIGTERM, but allow only a few seconds. A pod that was
        // deleted by force is no longer listed, and its successor may already be starting.
        if (set.Terminating.FirstOrDefault(pod => pod.Ordinal == Ordinal) is not { } own)
            return new Stop("its pod has no grace period");

        var step = set.IsScaledAway(Ordinal) ? DecideToLeave(set) : DecideToRestart(set, own);
        if (own.KilledAt - set.Now <= TimeToStop)
            return step as Stop ?? new Stop($"its grace period ends. It would have waited, because {step.Why}", IsForced: true);

        var isTooEarly = step is Stop && set.Now - own.DeletedAt < MinDelay;
        return isTooEarly ? new Wait("Services may still send it new connections") : step;
    }

    /// <summary>Decides while the StatefulSet cannot be read. The signal then counts as a restart.</summary>
    /// <param name="silence">How long that has lasted.</param>
    /// <param name="sparedFor">How long <see cref="CanBeSpared"/> has held during that time.</param>
    public TerminationStep DecideWithoutApi(TimeSpan silence, TimeSpan sparedFor)
    {
        // Two pods are deleted together, and neither can see that of the other. With equal waits, both would find the cluster
        // healthy at the same moment, and stop. That moment may also be the return of a node for which both have waited.
        var turn = Ordinal * WaitForApiPerOrdinal;
        if (silence < WaitForApi + turn) return new Wait("it cannot tell a restart from scaling down");
        var step = StopIfSpared();
        return step is Stop && sparedFor < turn ? new Wait("another pod may stop first") : step;
    }

    private TerminationStep DecideToLeave(StatefulSetState set)
    {
        if (Ring.Member(Self) is not { Stays: true }) return new Wait("it is handing over its data");
        if (Ring.IsChanging) return new Wait("the ring is changing");

        // Five pods are scaled to two, but only two nodes may leave, since three must remain. If pods 2 and 3 were those two,
        // scaling back to three would not bring back the member in pod 4.
        foreach (var member in Others)
        {
            var leavesEarlier = OrdinalOf(member) is { } other && other > Ordinal && set.IsScaledAway(other);
            if (leavesEarlier) return new Wait($"{NameOf(member)} must leave the cluster first");
        }
        return new Leave($"the StatefulSet was scaled to {set.Replicas}");
    }

    private TerminationStep DecideToRestart(StatefulSetState set, TerminatingPod own)
    {
        // A rollout deletes one pod while a drain evicts another. Both nodes find all others healthy, and would stop together.
        // An unreachable pod does not count here, because a pod on a failed machine stays terminating indefinitely.
        var running = Others.Where(member => DescriptionOf(member.Id) is not null);
        var earlier = running.FirstOrDefault(
            member => set.Terminating.Any(pod => pod.Ordinal == OrdinalOf(member) && Precedes(pod)));
        return earlier is null || IsOutOfService ? StopIfSpared() : new Wait($"{NameOf(earlier)} stops first");

        bool Precedes(TerminatingPod pod) => set.IsScaledAway(pod.Ordinal)
            || pod.DeletedAt < own.DeletedAt
            || (pod.DeletedAt == own.DeletedAt && pod.Ordinal > own.Ordinal);
    }

    private TerminationStep StopIfSpared()
    {
        // A wrong setting keeps the nodes from reaching each other. The rollout that corrects it must not wait for them.
        if (IsOutOfService) return new Stop("it serves no requests");

        // A move waits for its sources and receivers, and a moving partition needs the quorums of its old and its new nodes.
        if (Ring.IsChanging) return new Wait("the ring is changing");

        // A rolling update ignores the pods with lower ordinals, so it deletes pod 2 while pod 0 is down. The data of a cluster
        // of one or two nodes is at risk in every restart, so only another node's problem is a reason to wait.
        var withoutSelf = DataSafety.Of(Ring, node => node == Self ? null : DescriptionIfReady(node));
        var problem = withoutSelf.Problems.FirstOrDefault(one => one.Node != Self);
        if (problem is not null && withoutSelf.Level == SafetyLevel.AtRisk)
        {
            var what = DescriptionOf(problem.Node) is { IsUnready: true } ? "is not ready" : problem.What;
            return new Wait($"{NameOf(Ring.Member(problem.Node)!)} {what}");
        }

        // A node has just returned, and this one has writes that it has missed. If this node stopped, some would have one live
        // copy. Only the verdict that includes this node knows of them.
        var lag = DataSafety.Of(Ring, DescriptionOf).Problems.FirstOrDefault(one => one.IsLag && one.Node != Self);
        return lag is null ? new Stop("the cluster can spare it") : new Wait($"{NameOf(Ring.Member(lag.Node)!)} {lag.What}");
    }

    private NodeDescription? DescriptionIfReady(NodeId node) => DescriptionOf(node) is { IsUnready: false } ready ? ready : null;

    private int? OrdinalOf(RingMember member) => PodNames.OrdinalOf(StatefulSet, member.Address);

    private string NameOf(RingMember member) =>
        OrdinalOf(member) is { } ordinal ? $"{StatefulSet}-{ordinal}" : $"node {member.Id.Short()}";
}

/// <summary>What a node whose pod is terminating does next.</summary>
/// <param name="Why">A clause for the log.</param>
internal abstract record TerminationStep(string Why)
{
    /// <summary>Stop, and remain a member.</summary>
    /// <param name="Why">A clause for the log.</param>
    /// <param name="IsForced">Whether the node would have waited longer if it could.</param>
    public sealed record Stop(string Why, bool IsForced = false) : TerminationStep(Why);

    /// <summary>Keep serving, and decide again.</summary>
    public sealed record Wait(string Why) : TerminationStep(Why);

    /// <summary>Hand the data over and leave the ring. The node stops by itself afterwards.</summary>
    public sealed record Leave(string Why) : TerminationStep(Why);
}
