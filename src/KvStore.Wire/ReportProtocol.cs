using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// The status reports that a node collects from the others while its web UI is open. The store does not depend on them.
/// </summary>
internal static class ReportProtocol
{
    /// <summary>Requests a node's report. The reply is <see cref="Reported"/>.</summary>
    public sealed record AskReport(NodeId From) : IWireMessage;

    /// <summary>A node's report; null if the node is starting, is unreachable, or runs an earlier release.</summary>
    public sealed record Reported(Report? Report) : IWireMessage;

    /// <param name="Start">The node's start number. All counts are since that start.</param>
    /// <param name="Milliseconds">The time since that start.</param>
    /// <param name="Epoch">The epoch of the node's ring.</param>
    /// <param name="Staged">The number of ring changes staged on the node.</param>
    /// <param name="Requests">The figures of the requests that it has coordinated.</param>
    /// <param name="Disk">The figures of its storage.</param>
    /// <param name="Healing">The figures of its hints and anti-entropy.</param>
    /// <param name="Unreachable">The members that it cannot reach.</param>
    /// <param name="Heartbeats">The last heartbeat that it has received from each member, itself included.</param>
    public sealed record Report(
        uint Start, long Milliseconds, RingEpoch Epoch, int Staged, RequestFigures Requests, DiskFigures Disk,
        HealingFigures Healing, ImmutableArray<NodeId> Unreachable, ImmutableArray<HeartbeatStatus> Heartbeats)
    {
        public ReceivedImages Received { get; init; }
    }

    /// <summary>The bytes of images that a node has received during the running ring change, and recently per second.</summary>
    public readonly record struct ReceivedImages(long Bytes, long Rate);

    /// <param name="Failed">The requests that were refused for overload, were not done, or have an unknown outcome.</param>
    /// <param name="Times">A latency histogram. Index i counts the requests that took 2^(i/2) to 2^((i+1)/2)
    /// microseconds.</param>
    public sealed record RequestFigures(long Failed, ImmutableArray<long> Times);

    /// <summary>
    /// A node's storage figures. <c>Free</c> and <c>Total</c> are bytes of the file system, or 0 without one. <c>Incomplete</c>
    /// counts the partitions that may lack keys. <c>Keys</c> includes items and events.
    /// </summary>
    public sealed record DiskFigures(long Keys, long Bytes, long Free, long Total, bool IsFull, long Damaged, long Incomplete);

    /// <summary>
    /// The pending and delivered hints, the completed exchanges, and the keys that those exchanges repaired on this node.
    /// </summary>
    public sealed record HealingFigures(ImmutableArray<HintsFor> Hints, long Delivered, long Compared, long Repaired);

    public sealed record HintsFor(NodeId Node, long Count);

    /// <summary>A node's last heartbeat count, and its suspicion in hundredths of phi.</summary>
    public sealed record HeartbeatStatus(NodeId Node, ulong Count, long Suspicion);
}
