using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// An action that a <see cref="RingLog"/> requests. Effects run strictly in order: those after a Persist effect must wait until
/// its data is durable.
/// </summary>
internal abstract record RingLogEffect
{
    private RingLogEffect()
    {
    }

    /// <summary>Make a vote durable, replacing any earlier vote for the same epoch.</summary>
    public sealed record PersistVote(RingEpoch Slot, AcceptorState<Ring> Vote) : RingLogEffect;

    /// <summary>Make a decided ring durable. Votes for its epoch and earlier ones may be deleted.</summary>
    public sealed record PersistRing(Ring Ring) : RingLogEffect;

    /// <summary>Send to a node, which may be this node if it is a voter.</summary>
    public sealed record Send(NodeId To, RingLogMessage Message) : RingLogEffect;

    /// <summary>Publish the new current ring.</summary>
    public sealed record RingChanged(Ring Ring) : RingLogEffect;

    /// <summary>Stop serving, because this node was removed from the ring or was never admitted.</summary>
    public sealed record Excluded(Ring Ring) : RingLogEffect;

    /// <summary>
    /// The cluster has moved to a cluster version that this node does not support. The node must not serve, vote or store that
    /// ring, because it would lose the parts that it cannot read.
    /// </summary>
    public sealed record Outgrown(Ring Ring) : RingLogEffect;

    /// <summary>
    /// A node has a ring that this release does not serve, and will not learn a later one from this node. A member refuses that
    /// node, and a joining node stops.
    /// </summary>
    public sealed record OldRingSeen(NodeId From, Ring Ring) : RingLogEffect;

    /// <summary>Call <see cref="RingLog.OnTimer"/> with this number after the delay.</summary>
    public sealed record StartTimer(int Number, TimeSpan Delay) : RingLogEffect;

    /// <summary>The local proposal is settled: a ring of its epoch or a later one is decided, or it needs none.</summary>
    public sealed record ProposalSettled(Ring Proposed, ProposalOutcome Outcome) : RingLogEffect
    {
        /// <summary>
        /// Whether the epoch's ring may have been decided before the proposal was made. An equal ring is then a rival's.
        /// </summary>
        public bool MayBeEarlier { get; init; }
    }
}

/// <summary>The outcome of a ring proposal, as far as the proposer knows.</summary>
internal enum ProposalOutcome
{
    /// <summary>The proposed ring was decided for its epoch.</summary>
    Decided = 1,

    /// <summary>Another ring was decided. The proposal never took effect.</summary>
    Superseded = 2,

    /// <summary>This node learned a later epoch without seeing the decision, so either outcome is possible.</summary>
    Unknown = 3,
}
