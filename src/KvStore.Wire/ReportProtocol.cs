using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// The status reports that a node collects from the others while its web UI is open. The store does not depend on them.
/// </summary>
internal static class ReportProtocol
{
    /// <summary>The most samples of a node's history: one for every ten seconds of an hour.</summary>
    public const int MaxSamples = 360;

    /// <summary>The limits of a slow log in a reply. They keep it below <see cref="WireLimits.MaxLaterFields"/>.</summary>
    public const int MaxSlowCommands = 128, MaxWords = 33, MaxWordBytes = 192;

    /// <summary>Requests a node's report. The reply is <see cref="Reported"/>.</summary>
    public sealed record AskReport(NodeId From) : IWireMessage
    {
        /// <summary>Also requests the samples whose <see cref="HistorySample.At"/> is later; null for no samples.</summary>
        public long? HistoryAfter { get; init; }

        /// <summary>Also requests this many of the newest entries of the slow log.</summary>
        public int SlowCommands { get; init; }
    }

    /// <summary>A node's report; null if the node is starting or unreachable.</summary>
    public sealed record Reported(Report? Report) : IWireMessage
    {
        /// <summary>The requested samples, oldest first.</summary>
        public ImmutableArray<HistorySample> History { get; init; } = [];

        /// <summary>
        /// The slow log, if it was requested. It has keys and values, so it is not part of the report, which any account may see.
        /// </summary>
        public SlowLogExcerpt? SlowLog { get; init; }
    }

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

        /// <summary>Null if the report has none.</summary>
        public ProcessFigures? Process { get; init; }
    }

    /// <param name="CpuMilliseconds">The processor time that the process has used.</param>
    /// <param name="Processors">The number of processors that it may use.</param>
    /// <param name="MemoryBytes">Its resident memory.</param>
    public sealed record ProcessFigures(long CpuMilliseconds, int Processors, long MemoryBytes);

    /// <summary>What a node has done since its previous sample.</summary>
    /// <param name="At">The end of the period, in milliseconds since 1970. It is a multiple of ten seconds.</param>
    /// <param name="Milliseconds">The measured length of the period.</param>
    /// <param name="Requests">The requests of the period.</param>
    /// <param name="Process">The processor time of the period, and the memory at its end.</param>
    public sealed record HistorySample(long At, long Milliseconds, RequestFigures Requests, ProcessFigures Process);

    /// <param name="SlowerThan">The microseconds from which a command is logged; null if the slow log is off.</param>
    /// <param name="Commands">The newest entries, newest first.</param>
    public sealed record SlowLogExcerpt(long? SlowerThan, ImmutableArray<SlowCommand> Commands);

    /// <param name="At">The time at which the command ended, in milliseconds since 1970.</param>
    /// <param name="Microseconds">Its duration.</param>
    /// <param name="Words">Its name and arguments, as SLOWLOG GET shows them.</param>
    /// <param name="Client">The address of the client.</param>
    /// <param name="ClientName">The name that the client has set, or empty.</param>
    public sealed record SlowCommand(
        long At, long Microseconds, ImmutableArray<ReadOnlyMemory<byte>> Words, string Client, string ClientName);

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
