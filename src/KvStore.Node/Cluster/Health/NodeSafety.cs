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

    public static DataSafety Of(ClusterContext node) => DataSafety.Of(node.Ring.Value!, member => ReportOf(node, member));

    /// <summary>Returns whether a member may set its data aside without an operator.</summary>
    public static bool CanSpare(ClusterContext node, NodeId spared)
    {
        if (node.Ring.Value is not { IsAutomatic: true } ring) return false;
        var now = node.Disk.ActorSystem.Scheduler.MonotonicClock;
        return DataSafety.Of(ring, member => Counts(member) ? AsSource(member) : null).Level != SafetyLevel.AtRisk;

        // The spared member's copies can also be rebuilt from a full disk.
        CopyReport? AsSource(NodeId member) =>
            ReportOf(node, member) is { } report ? report with { Faults = report.Faults & ~CopyFaults.DiskFull } : null;

        // If all nodes were restored from snapshots, those that have just connected may be about to stop too.
        bool Counts(NodeId member) =>
            member == node.Self.Id || (member != spared && now - node.Peers.Find(member)?.OpenedAt >= LinkedFor);
    }

    /// <summary>A new primary that is still being filled is not a copy yet, so it is not reported.</summary>
    public static CopyReport OwnCopies(ClusterContext node)
    {
        var (ring, disk) = (node.Ring.Value!, node.Disk);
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

    private static CopyReport? ReportOf(ClusterContext node, NodeId member) =>
        member == node.Self.Id ? OwnCopies(node) : node.IsReachable(member) ? node.Descriptions.Of(member)?.Copies : null;

    private static CopyFaults FaultOf(LogHealth health) => health switch
    {
        LogHealth.Damaged => CopyFaults.Damaged,
        LogHealth.Abstaining => CopyFaults.Abstaining,
        LogHealth.Diverged => CopyFaults.Diverged,
        _ => CopyFaults.Incomplete,
    };
}
