using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Health;

/// <summary>What the reachable members report about their own and each other's copies, at one moment. Immutable.</summary>
internal sealed class MemberCopies
{
    private readonly Ring _ring;
    private readonly Dictionary<NodeId, NodeDescription?> _descriptions;

    /// <summary>The nodes for which some member has hints or dirty partitions. Heartbeats do not name the partitions.</summary>
    private readonly HashSet<NodeId> _behind;

    /// <inheritdoc cref="DataSafety.Of"/>
    public MemberCopies(Ring ring, Func<NodeId, NodeDescription?> descriptionOf)
    {
        _ring = ring;
        _descriptions = ring.Members.ToDictionary(member => member.Id, member => descriptionOf(member.Id));
        _behind = [.. _descriptions.Values.OfType<NodeDescription>().SelectMany(one => one.HintsFor.Concat(one.Lag.Behind))];
    }

    /// <summary>Returns null for an unreachable member.</summary>
    public CopyReport? ReportOf(NodeId node) => _descriptions[node]?.Copies;

    /// <summary>Whether a copy is reachable, has lost nothing, and stores new writes.</summary>
    public bool IsSound(NodeId node, PartitionId partition, bool isStrong) => ReportOf(node) is { } report
        && !report.Faults.HasFlag(CopyFaults.DiskFull) && !CopyReport.Has(isStrong ? report.Logs : report.Keys, partition);

    /// <summary>Whether a reachable member may lack writes to the quorum buckets of a partition.</summary>
    public bool IsCatchingUp(NodeId node, PartitionId partition) =>
        _behind.Contains(node) || CopyReport.Has(_descriptions[node]!.Lag.Uncompared, partition);

    /// <summary>Returns the hints or exchanges that a reachable member waits for, as a phrase after its name, or null.</summary>
    public string? DescribeLag(NodeId node)
    {
        var description = _descriptions[node]!;
        if (_behind.Contains(node)) return "is receiving the writes that it has missed";
        if (!description.Lag.Uncompared.IsZero) return "is comparing its copies with the others";
        return description.HintsFor.All(_ring.Contains) ? null : "is delivering the writes that it has kept for a former member";
    }
}
