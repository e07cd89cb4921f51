using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Node.Membership;

namespace KvStore.Node.Health;

/// <summary>
/// Runs a node's <see cref="ReadinessCheck"/> on demand. It waits for no actor and no disk. Owned by the node; thread-safe.
/// </summary>
internal sealed class NodeReadiness(ClusterContext node)
{
    private readonly Lock _gate = new();
    private readonly ReadinessCheck _check = new(node.Self.Id, node.Settings.Timeouts.SlowNode);

    /// <summary>Returns why clients should use other nodes, or null if there is no such fault.</summary>
    public string? DescribeFault() => Check() switch
    {
        ReadinessFault.DiskHangs => "This node's disk does not respond, and the other nodes can serve without it. "
            + "Use another node, and check the disk. This node is ready again when the disk responds.",
        ReadinessFault.CutOff => "This node can reach too few nodes for any quorum. "
            + "Use another node, and check the other nodes and the network. This node is ready again when it reconnects.",
        _ => null,
    };

    private ReadinessFault Check()
    {
        lock (_gate)
            return _check.Check(node.Ring.Value!, ConditionOf, node.Disk.Health, node.Disk.ActorSystem.Scheduler.MonotonicClock);
    }

    private NodeCondition ConditionOf(NodeId member) =>
        node.IsReachable(member) ? (node.Peers.Health.IsSlow(member) ? NodeCondition.Slow : NodeCondition.Healthy)
        : node.Peers.ChangesOf(member) > 0 ? NodeCondition.Lost
        : NodeCondition.NeverConnected;
}
