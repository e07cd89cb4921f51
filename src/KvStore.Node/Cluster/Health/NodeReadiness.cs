using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Node.Membership;

namespace KvStore.Node.Health;

/// <summary>
/// Decides a node's readiness for every health check. It waits for no actor and no disk. Owned by the node; thread-safe.
/// <para>Invariants: (1) once the <see cref="StartupCheck"/> has passed, it is not repeated, so that one node's failure does not
/// make the others unready; (2) discovery, links and administration do not depend on the result.</para>
/// </summary>
/// <param name="node">The node.</param>
/// <param name="whyClosed">Returns why the node refuses all requests, or null.</param>
internal sealed class NodeReadiness(ClusterContext node, Func<string?> whyClosed)
{
    private readonly Lock _gate = new();
    private readonly TimeSpan _startedAt = node.Disk.ActorSystem.Scheduler.MonotonicClock;

    private readonly ReadinessCheck _check =
        new(node.Self.Id, node.Settings.Timeouts.SlowNode, node.Settings.Cluster.IsMembershipAutomatic);

    private volatile bool _hasStarted;

    /// <summary>Whether this node lacks the default bucket's quorums, which the others may have.</summary>
    public bool IsIsolated => ReadinessCheck.IsIsolated(Ring, node.IsReachable);

    /// <summary>Whether most members are unreachable.</summary>
    public bool IsInMinority => 2 * Ring.Voters().Count(node.IsReachable) < Ring.Voters().Count();

    private Ring Ring => node.Ring.Value!;

    private TimeSpan Now => node.Disk.ActorSystem.Scheduler.MonotonicClock;

    /// <summary>Returns why health checks fail, or null if they pass.</summary>
    public string? WhyNotReady() => (WhyUnavailable() ?? DescribeFault() ?? WhyStarting()) is { } reason
        ? reason + DescribeOtherSecrets()
        : null;

    /// <summary>Returns why no node should be stopped now, or null if the cluster can spare one.</summary>
    public string? WhyNotSafe() => WhyNotReady()
        ?? (Ring.IsChanging ? "The ring is changing. Stop no node. See kv transfers."
            : NodeSafety.Of(node).Level != SafetyLevel.Safe ? "Some copies are not intact. Stop no node. See kv status."
            : Ring.HasSites && Ring.Members.DistinctBy(member => member.Rack).Count() == 2
                ? "A write needs both sites, so some fail while a node is stopped. Add a third site, or run kv sites --off."
            : null);

    /// <summary>Returns whether the node is ready, and puts the result into its next heartbeats.</summary>
    public bool Advertise()
    {
        var isReady = WhyNotReady() is null;
        var own = node.Descriptions.Own;
        if (own.IsUnready == isReady) node.Descriptions.Own = own with { IsUnready = !isReady };
        return isReady;
    }

    /// <summary>Returns why the node takes no part in its cluster, or null.</summary>
    public string? WhyUnavailable() =>
        Ring.Member(node.Self.Id) is { } known && known.Address != node.Self.Address
            ? $"This node is at {node.Self.Address}, but the other nodes expect it at {known.Address}. "
                + "It has proposed the new address. A majority of the nodes must agree. "
                + "If the old address is right, change akka.remote.dot-netty.tcp back and restart the node."
        : node.Peers.IsUnheard
            ? "The other nodes are running, but none receives messages from this one. It is reconnecting. "
                + "If this lasts, look in the log for the cause, such as nodes of a release that is too old."
        : whyClosed();

    /// <summary>Returns why clients should use other nodes, or null if there is no such fault.</summary>
    public string? DescribeFault() => Check() switch
    {
        ReadinessFault.DiskHangs => "This node's disk does not respond, and the other nodes can serve without it. "
            + "Use another node, and check the disk. This node is ready again when the disk responds.",
        ReadinessFault.CutOff =>
            (Ring.HasSites ? "This node reaches too few sites to write. " : "This node can reach too few nodes for any quorum. ")
            + "Use another node, and check the other nodes and the network. This node is ready again when it reconnects.",
        _ => null,
    };

    private string DescribeOtherSecrets() => node.MembersWithOtherSecret() is [var first, ..]
        ? $" Node {first} is refused, because it has another kv-store.cluster.secret. {SecretCheck.Remedy}."
        : "";

    private ReadinessFault Check()
    {
        lock (_gate) return _check.Check(Ring, ConditionOf, node.Disk.Health, Now);
    }

    private string? WhyStarting()
    {
        if (_hasStarted) return null;
        var reason = new StartupCheck(Ring, node.Self.Id, ReportOf)
        {
            IsConnecting = Ring.Members.Any(member => !Ring.IsLost(member.Id) && node.Peers.Find(member.Id)?.IsAwaited == true),
            AwaitsAccounts = !node.Accounts.IsConfirmed,
            WaitsForPeers = node.Settings.Cluster.IsMembershipAutomatic,
            Uptime = Now - _startedAt,
            IsDamaged = partition =>
                node.Disk.Damage.Affects(partition) || node.Disk.LogHealth[partition] is LogHealth.Damaged or LogHealth.Diverged,
        }.Reason();
        if (reason is null) _hasStarted = true;
        return reason;
    }

    /// <summary>A peer counts as intact until its first heartbeat, so that the check cannot pass for lack of news.</summary>
    private CopyReport? ReportOf(NodeId member) =>
        member == node.Self.Id ? NodeSafety.OwnCopies(node)
        : node.IsReachable(member) ? node.Descriptions.Of(member)?.Copies ?? default(CopyReport)
        : null;

    private NodeCondition ConditionOf(NodeId member) =>
        node.IsReachable(member) ? (node.Peers.Health.IsSlow(member) ? NodeCondition.Slow : NodeCondition.Healthy)
        : node.Peers.ChangesOf(member) > 0 ? NodeCondition.Lost
        : NodeCondition.NeverConnected;
}
