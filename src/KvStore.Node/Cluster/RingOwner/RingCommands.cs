using System.Collections.Immutable;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// The administrative messages that listeners send to the local ring owner. They never leave the node. A change is staged,
/// planned, reviewed and committed on one node; the next epoch's ring needs a majority of the members.
/// </summary>
internal static class RingCommands
{
    /// <summary>Requests a <see cref="RingStatus"/>.</summary>
    public sealed class GetStatus : ILocalMessage
    {
        public static readonly GetStatus Instance = new();
    }

    /// <param name="Ring">The newest known ring, or null if the node is not a member.</param>
    /// <param name="Staged">The changes staged on this node.</param>
    /// <param name="IsProposing">Whether this node has an undecided proposal.</param>
    /// <param name="Moving">The number of partitions that are moving.</param>
    /// <param name="Waiting">The number of partitions whose move has not started.</param>
    public sealed record RingStatus(Ring? Ring, ImmutableArray<RingChange> Staged, bool IsProposing, int Moving, int Waiting);

    /// <summary>Stages a change on this node. The reply is <see cref="Answered"/>.</summary>
    public sealed record Stage(RingChange Change) : ILocalMessage;

    /// <summary>Turns a node's staged join into the replacement of a lost node. The reply is <see cref="Answered"/>.</summary>
    public sealed record StageReplace(NodeId Lost, NodeId JoiningNode) : ILocalMessage;

    /// <summary>Discards the changes staged on this node. The reply is <see cref="Answered"/>.</summary>
    public sealed class Clear : ILocalMessage
    {
        public static readonly Clear Instance = new();
    }

    /// <summary>Computes the effect of the staged changes. The reply is <see cref="Planned"/>.</summary>
    public sealed class Plan : ILocalMessage
    {
        public static readonly Plan Instance = new();
    }

    /// <summary>Either a plan, or why there is none.</summary>
    public sealed record Planned(RingPlan? Value, string Refusal);

    /// <summary>
    /// Proposes the last plan. The reply, <see cref="Answered"/>, is sent when it is decided, is refused or times out.
    /// </summary>
    /// <param name="AcceptRisk">Whether to commit even if acknowledged writes may be lost.</param>
    public sealed record Commit(bool AcceptRisk) : ILocalMessage;

    /// <summary>Cancels a change whose new primaries serve nothing yet. The reply is as for <see cref="Commit"/>.</summary>
    public sealed class Cancel : ILocalMessage
    {
        public static readonly Cancel Instance = new();
    }

    /// <summary>
    /// Creates, alters, empties or drops a bucket. The reply is as for <see cref="Commit"/>, and waits for the reachable nodes to
    /// apply the change.
    /// </summary>
    public sealed record ChangeBucket(BucketChange Change) : ILocalMessage
    {
        /// <summary>The result of the <see cref="EmptyBucketsCheck"/>, or null before it has run.</summary>
        internal ImmutableArray<BucketName>? Vacant { get; init; }

        /// <summary>The epoch in which those buckets were counted while they were paused. Only it may be followed.</summary>
        internal RingEpoch? PausedAt { get; init; }

        /// <summary>How often another change of the ring has ended the pause.</summary>
        internal int LostPauses { get; init; }
    }

    /// <summary>Pauses buckets for one epoch. The reply is as for <see cref="ChangeBucket"/>.</summary>
    internal sealed record PauseWrites(ImmutableArray<BucketName> Buckets) : ILocalMessage;

    /// <summary>Switches automatic membership on or off. The reply is as for <see cref="Commit"/>.</summary>
    public sealed record SetMembership(bool IsAutomatic) : ILocalMessage;

    /// <summary>Sets the sites and their order; none turns them off. The reply is as for <see cref="ChangeBucket"/>.</summary>
    public sealed record SetSites(ImmutableArray<string> Sites) : ILocalMessage;

    /// <summary>Starts this node's departure, regardless of staged changes. The reply is as for <see cref="Commit"/>.</summary>
    public sealed class LeaveNow : ILocalMessage;

    /// <summary>Changes the accounts. The reply is as for <see cref="ChangeBucket"/>.</summary>
    public sealed record ChangeAccounts(AccountChange Change) : ILocalMessage;

    /// <param name="Outcome">The outcome of the command.</param>
    /// <param name="Message">A message for the operator, usually empty on success.</param>
    /// <param name="Epoch">The ring's epoch, as known to this node.</param>
    public sealed record Answered(Outcome Outcome, string Message, RingEpoch Epoch) : ILocalMessage
    {
        /// <summary>Why a change of the accounts was refused; null if the cause lies elsewhere.</summary>
        public AccountProblem? Problem { get; init; }

        /// <summary>The members that have not confirmed a completed change, including those that are down.</summary>
        public IReadOnlyList<NodeId> Unconfirmed { get; init; } = [];
    }

    public enum Outcome
    {
        Done = 1,

        /// <summary>Nothing was changed.</summary>
        Refused = 2,

        /// <summary>
        /// The change may take effect, now or later: no majority replied in time, the ring advanced before the result was
        /// known, or nodes that can acknowledge writes have not confirmed a flush or a drop.
        /// </summary>
        Unknown = 3,
    }

    /// <summary>
    /// Waits for a ring of at least this epoch, which the given node has. The reply is <see cref="CurrentRing.RingChanged"/>,
    /// sent once that ring is current here.
    /// </summary>
    public sealed record AwaitEpoch(NodeId Node, RingEpoch AtLeast) : ILocalMessage;

    /// <summary>Proposes the next epoch, which voids the ballots of this one. There is no reply; the sender repeats it.</summary>
    internal sealed record EndEpoch(RingEpoch Epoch, bool Rewinds) : ILocalMessage;

    /// <summary>Reports a new link to a peer whose ring may be too old to be served. There is no reply.</summary>
    public sealed record CheckRingOf(NodeId Peer) : ILocalMessage;

    /// <summary>Resends the pending requests of a ring change, if this node directs one. There is no reply.</summary>
    public sealed class AdvanceMoves : ILocalMessage
    {
        public static readonly AdvanceMoves Instance = new();
    }

    /// <summary>Reports that gossip has shown a ring newer than this node's.</summary>
    public sealed record EpochSeen(NodeId Node, RingEpoch Epoch) : ILocalMessage;
}
