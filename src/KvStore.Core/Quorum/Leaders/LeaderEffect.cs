using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>An action that a <see cref="TermlessBatchScheduler"/> requests. A closed set; executed in order.</summary>
internal abstract record LeaderEffect
{
    private LeaderEffect()
    {
    }

    /// <summary>Ask a node to yield the partition, then call OnYielded or OnYieldFailed.</summary>
    /// <param name="Node">The recipient.</param>
    /// <param name="For">The prospective leader: this node, or one that asked this node.</param>
    /// <param name="Number">The request's number, which the reply repeats.</param>
    /// <param name="Unreachable">The primaries that this node cannot reach, for the recipient to ask; empty in a relayed
    /// request.</param>
    public sealed record RequestYield(NodeId Node, NodeId For, ulong Number, ImmutableArray<NodeId> Unreachable) : LeaderEffect;

    /// <summary>Tell a requester that this node's batches have ended, and that it will ask before it begins another.</summary>
    /// <param name="Node">The requester.</param>
    /// <param name="For">The prospective leader.</param>
    /// <param name="Number">The number of the latest such request.</param>
    public sealed record Yield(NodeId Node, NodeId For, ulong Number) : LeaderEffect;

    /// <summary>Run this batch and reply to its calls, then call OnBatchEnded.</summary>
    public sealed record Begin(CommandBatch Batch) : LeaderEffect
    {
        /// <summary>Whether to read from R primaries first.</summary>
        public bool Reads => Batch.Keys.Any(static key => key.NeedsQuorumRead);
    }

    /// <summary>Start this <see cref="PlainWrite"/>. It must reach the replica before any batch that begins later.</summary>
    public sealed record StartWrite(BatchCall Call) : LeaderEffect;

    /// <summary>Answer this call: it was not run.</summary>
    public sealed record Refuse(BatchCall Call, CommandFailure Failure) : LeaderEffect;

    /// <summary>Call OnTick after a delay: the leader is waiting for another node or a reservation.</summary>
    public sealed record StartTimer : LeaderEffect
    {
        public static readonly StartTimer Instance = new();

        public TimeSpan After { get; init; } = TimeSpan.FromMilliseconds(200);

        /// <summary>Whether any tick will do. Both schedulers share one timer, for which the other may be waiting.</summary>
        public bool KeepsRunningTimer { get; init; }
    }

    /// <summary>Every batch has ended, and none will begin.</summary>
    public sealed record Closed : LeaderEffect
    {
        public static readonly Closed Instance = new();
    }
}
