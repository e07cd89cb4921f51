using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>What a node tells another of itself while somebody looks at that one's page. Nothing in the store depends on it.</summary>
public static class ReportProtocol
{
    /// <summary>How are you? Answered by <see cref="Reported"/>.</summary>
    public sealed record AskReport(NodeId From) : IWireMessage;

    /// <summary>No report where the node has none to give: it is starting, out of reach, or of an earlier release.</summary>
    public sealed record Reported(Report? Report) : IWireMessage;

    /// <param name="Start">The node's start number. All counts are since that start.</param>
    /// <param name="Milliseconds">Since that start.</param>
    /// <param name="Epoch">Of its ring.</param>
    /// <param name="Staged">Changes of the ring that are staged there.</param>
    /// <param name="Requests">What it has coordinated.</param>
    /// <param name="Disk">What it holds.</param>
    /// <param name="Healing">What it does for copies that are behind.</param>
    /// <param name="Unreachable">The members that it cannot reach.</param>
    /// <param name="Heartbeats">What it has heard of each member, itself included.</param>
    public sealed record Report(
        uint Start, long Milliseconds, RingEpoch Epoch, int Staged, RequestFigures Requests, DiskFigures Disk, HealingFigures Healing,
        ImmutableArray<NodeId> Unreachable, ImmutableArray<Heard> Heartbeats);

    /// <param name="Failed">Those that were refused as too many, were not done, or may not have been.</param>
    /// <param name="Times">Answered requests. The count at index i is of those that took from 2^(i/2) to 2^((i+1)/2) microseconds.</param>
    public sealed record RequestFigures(long Failed, ImmutableArray<long> Times);

    /// <summary>Free and total bytes are those of the file system, and 0 where there is none. Incomplete are partitions that may lack keys.</summary>
    public sealed record DiskFigures(long Keys, long Bytes, long Free, long Total, bool IsFull, long Damaged, long Incomplete);

    /// <summary>Hints that wait and that were delivered, comparisons that were completed, and keys that these brought here.</summary>
    public sealed record HealingFigures(ImmutableArray<HintsFor> Hints, long Delivered, long Compared, long Repaired);

    public sealed record HintsFor(NodeId Node, long Count);

    /// <summary>The count of a node's last heartbeat, and the suspicion of it in hundredths of phi.</summary>
    public sealed record Heard(NodeId Node, ulong Count, long Suspicion);
}
