using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Membership;

namespace KvStore.Node.Health;

/// <summary>Computes the <see cref="DataSafety"/> from this node's disk and the others' heartbeats. Thread-safe.</summary>
internal static class NodeSafety
{
    /// <summary>Enough for a node that has gone back in time to meet a peer that knows that, and to stop.</summary>
    private static readonly TimeSpan LinkedFor = TimeSpan.FromSeconds(5);

    public static DataSafety Of(ClusterContext node)
    {
        var safety = DataSafety.Of(node.Ring.Value!, member => DescriptionOf(node, member));
        return node.ScaledAwayMembers?.Advise(safety) ?? safety;
    }

    /// <summary>Returns whether a member may set its data aside without an operator.</summary>
    public static bool CanSpare(ClusterContext node, NodeId spared)
    {
        if (node.Ring.Value is not { IsAutomatic: true } ring) return false;
        var now = node.Disk.ActorSystem.Scheduler.MonotonicClock;
        var sources = DataSafety.OfSources(ring, member => Counts(member) ? DescriptionOf(node, member) : null);
        return sources.Level != SafetyLevel.AtRisk;

        // If all nodes were restored from snapshots, those that have just connected may be about to stop too.
        bool Counts(NodeId member) =>
            member == node.Self.Id || (member != spared && now - node.Peers.Find(member)?.OpenedAt >= LinkedFor);
    }

    /// <summary>Returns a member's current description, or null if it is unreachable.</summary>
    public static NodeDescription? DescriptionOf(ClusterContext node, NodeId member) =>
        member == node.Self.Id ? OwnDescription(node) : PeerDescription(node, member);

    /// <summary>
    /// A peer counts as unreachable until a heartbeat has arrived since it connected. An earlier one is from before its restart
    /// or the outage, and would show no missed writes.
    /// </summary>
    public static NodeDescription? PeerDescription(ClusterContext node, NodeId peer) =>
        node.IsReachable(peer) && node.Peers.Find(peer) is { HasNewHeartbeat: true } ? node.Descriptions.Of(peer) : null;

    /// <summary>Returns the description for this node's next heartbeat.</summary>
    public static NodeDescription OwnDescription(ClusterContext node)
    {
        var parts = node.Descriptions;
        return parts.Own with
        {
            Disk = parts.OwnDisk,
            HintsFor = [.. parts.OwnHintsFor],
            IsDrained = parts.IsDrained,
            Lag = parts.OwnLag ?? LagAtStart(node),
            Copies = OwnCopies(node),
            DataSet = node.DataSetId,
        };
    }

    /// <summary>A new primary that is still being filled is not a copy yet, so it is not reported.</summary>
    public static CopyReport OwnCopies(ClusterContext node)
    {
        var ring = node.Ring.Value!;
        var disk = node.Disk;
        var incomplete = CopyReport.SetOf(ring.Partitions.Where(one => disk.Incomplete[one.Value] && Serves(one)));
        var damaged = CopyReport.SetOf(ring.Partitions.Where(one => disk.Damage.Affects(one) && Serves(one)));
        var logs = disk.LogHealth.Problems.Where(log => Serves(log.Partition)).ToList();
        var faults = logs.Aggregate(CopyFaults.None, (all, log) => all | FaultOf(log.Health));
        if (!incomplete.IsZero) faults |= CopyFaults.Incomplete;
        if (disk.Damage.NeedsOperator) faults |= CopyFaults.Unrepairable;
        else if (disk.Damage.Blocks > 0 || !damaged.IsZero) faults |= CopyFaults.Damaged;
        if (disk.Forks.Exist) faults |= CopyFaults.Forked;
        if (disk.IsFull) faults |= CopyFaults.DiskFull;
        return new CopyReport(incomplete | damaged, CopyReport.SetOf(logs.Select(log => log.Partition)) | damaged, faults);

        bool Serves(PartitionId partition) => ring.PreferenceList(partition, ring.Replicas).Primaries.Contains(node.Self.Id);
    }

    /// <summary>A heartbeat can precede the first report of the anti-entropy actor.</summary>
    private static CopyLag LagAtStart(ClusterContext node) =>
        node.Start.Number == 1 ? CopyLag.None : new CopyLag(CopyReport.SetOf(node.Ring.Value!.Partitions), []);

    private static CopyFaults FaultOf(LogHealth health) => health switch
    {
        LogHealth.Damaged => CopyFaults.Damaged,
        LogHealth.Abstaining => CopyFaults.Abstaining,
        LogHealth.Diverged => CopyFaults.Diverged,
        _ => CopyFaults.Incomplete,
    };
}
