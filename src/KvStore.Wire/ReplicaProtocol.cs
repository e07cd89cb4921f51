using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Wire;

/// <summary>
/// The messages between a coordinator's request actors and the replicas of a partition. In general, a request carries the ring
/// epoch that it was planned under and the client's remaining time budget, and a reply names the replying node.
/// </summary>
internal static class ReplicaProtocol
{
    /// <summary>A request addressed to a partition on a node, regardless of the route that it took.</summary>
    public interface IReplicaRequest : IWireMessage
    {
        PartitionId Partition { get; }
    }

    /// <summary>
    /// Lists about <paramref name="Max"/> keys of a bucket, starting at a scan position. The reply is <see cref="ReplicaListed"/>
    /// or <see cref="ReplicaRefused"/>.
    /// </summary>
    public sealed record ListReplica(
        RingEpoch Epoch, PartitionId Partition, BucketName Bucket, ScanPosition From, int Max, TimeSpan Budget) : IReplicaRequest
    {
        /// <summary>The type filter, as in <see cref="ClientProtocol.ListKeys"/>.</summary>
        public ObjectType? Only { get; init; }

        /// <summary>A glob pattern that the keys must match.</summary>
        public Key? Pattern { get; init; }

        /// <summary>Asks for states instead of names.</summary>
        public StoredRange? Stored { get; init; }
    }

    /// <summary>One page of a replica's keys.</summary>
    public sealed record ReplicaListed(NodeId Node, KeyPage Page) : IWireMessage;

    /// <summary>Counts the keys of a bucket. The reply is <see cref="ReplicaCounted"/> or <see cref="ReplicaRefused"/>.</summary>
    /// <param name="IsEstimate">Whether the count may include recently expired keys.</param>
    public sealed record CountReplica(RingEpoch Epoch, PartitionId Partition, BucketName Bucket, bool IsEstimate)
        : IReplicaRequest;

    /// <summary>A replica's key count.</summary>
    public sealed record ReplicaCounted(NodeId Node, KeyTotals Tally) : IWireMessage
    {
        /// <summary>The databases known to have no key in this partition, which need no separate request.</summary>
        public DatabaseSet Vacant { get; init; }
    }

    /// <summary>
    /// Merges a state into the replica's copy of a key. The reply is <see cref="ReplicaStored"/> or <see cref="ReplicaRefused"/>.
    /// </summary>
    /// <param name="FallbackFor">The primary for which the receiver holds the copy as a fallback; null if the receiver is a
    /// primary.</param>
    public sealed record StoreReplica(
        RingEpoch Epoch, PartitionId Partition, BucketKey Key, SiblingSet Set, NodeId? FallbackFor, TimeSpan Budget)
        : IReplicaRequest
    {
        /// <summary>Boxed, because it is rarely set and would take 24 bytes in every store.</summary>
        private readonly object? _fallbackFor = FallbackFor is { } primary ? (object)primary : null;

        public NodeId? FallbackFor { get => _fallbackFor is NodeId node ? node : null; init => _fallbackFor = value; }

        /// <summary>The replies of the commands that produced the state, to be remembered with it.</summary>
        public ImmutableArray<CachedReply> Answers { get; init; } = [];

        /// <summary>
        /// The states of other, distinct keys that changed atomically with this one. They are stored in the same batch.
        /// </summary>
        public ImmutableArray<KeyState> Others { get; init; } = [];

        /// <summary>
        /// Whether the commands only removed data. A replica with a full disk still stores such a change, like a delete.
        /// </summary>
        public bool OnlyRemoves { get; init; }

        /// <summary>The leader's term; none for a write without a term, a repair or a hint.</summary>
        public Term Term { get; init; }

        /// <summary>
        /// The clocks that the leader read, for the key and each of <see cref="Others"/>; empty if the store has no condition.
        /// The replica accepts it only if they cover its own.
        /// </summary>
        public ImmutableArray<VersionVector> ReadClocks { get; init; } = [];

        /// <summary>
        /// Whether the state's value was left out, because the change has kept it. Only in a conditional store of one key.
        /// </summary>
        public bool LacksValue { get; init; }
    }

    /// <summary>
    /// Reads the replica's state of a key. The reply is <see cref="ReplicaRead"/> or <see cref="ReplicaRefused"/>.
    /// </summary>
    public sealed record ReadReplica(RingEpoch Epoch, PartitionId Partition, BucketKey Key, TimeSpan Budget) : IReplicaRequest
    {
        /// <summary>The ids of commands that may already have run, whose remembered replies are requested.</summary>
        public ImmutableArray<RequestId> Repeats { get; init; } = [];

        /// <summary>The id of a plain write that may already have run.</summary>
        public RequestId RepeatedWrite { get; init; }

        /// <summary>The largest state to return; 0 for no limit.</summary>
        public int MaxBytes { get; init; }

        /// <summary>The leader's term, which the replica promises before it replies; none for a client's read.</summary>
        public Term Term { get; init; }

        /// <summary>Whether the reply may omit the bytes of strings. Releases before 0.5.0 ignore it.</summary>
        public bool OmitsValues { get; init; }

        /// <summary>Whether the read does not count as a use of the key. Releases before 0.5.0 ignore it.</summary>
        public bool IsInspection { get; init; }

        /// <summary>Whether the reply is just the stored state.</summary>
        public bool IsPlain => Repeats.IsEmpty && RepeatedWrite.IsNone && !OmitsValues;
    }

    /// <summary>
    /// Fetches ranges of a large object. The reply is <see cref="CellsReply"/> or <see cref="ReplicaRefused"/>.
    /// </summary>
    /// <param name="Hash">The hash of the state that earlier replies described; 0 in the first request.</param>
    public sealed record AskCells(PartitionId Partition, BucketKey Key, ulong Hash, ImmutableArray<CellRangeQuery> Queries)
        : IReplicaRequest;

    /// <summary>
    /// The requested ranges and the state that they belong to. A small state holds its cells inline, and has no pieces.
    /// </summary>
    public sealed record CellsReply(SiblingSet State, ImmutableArray<CellRangeContent> Pieces) : IWireMessage;

    /// <summary>Acknowledges a store. <paramref name="Durable"/> is true if the state is on disk.</summary>
    public sealed record ReplicaStored(NodeId Node, bool Durable) : IWireMessage;

    /// <summary>A replica's reply to a read.</summary>
    public sealed record ReplicaRead(NodeId Node, ReadReply Answer) : IWireMessage
    {
        /// <summary>The replies that the replica remembers for the requested commands.</summary>
        public ImmutableArray<CachedReply> Answers { get; init; } = [];

        /// <summary>The dot that the replica remembers for <see cref="ReadReplica.RepeatedWrite"/>, or null.</summary>
        public Dot? EarlierDot { get; init; }

        /// <summary>The time for which the replica has lost no reply; zero if none were requested.</summary>
        public TimeSpan IntactFor { get; init; }

        /// <summary>
        /// The time since the key last had concurrent versions; null if not recently, or without <see cref="Answers"/>.
        /// </summary>
        public TimeSpan? ConflictAge { get; init; }
    }

    /// <summary>
    /// A refusal; nothing was changed. <paramref name="Epoch"/> is the replica's epoch, for a request that carried an older one.
    /// </summary>
    public sealed record ReplicaRefused(NodeId Node, Refusal Refusal, RingEpoch Epoch) : IWireMessage
    {
        /// <summary>The size of a state that exceeds <see cref="ReadReplica.MaxBytes"/>; otherwise 0.</summary>
        public int Bytes { get; init; }
    }

    /// <summary>
    /// Requests that the receiver yield to a node that wants to run commands on the partition. The receiver replies with
    /// <see cref="LeadershipYielded"/> once the batches that it started have finished.
    /// </summary>
    /// <param name="From">The sending node.</param>
    /// <param name="For">The node that wants to lead: the sender, or a node on whose behalf it relays the request.</param>
    /// <param name="Number">The request number. A reply to an earlier request is ignored.</param>
    /// <param name="Unreachable">The primaries that are unreachable from there. The receiver relays the request to them if it
    /// can.</param>
    public sealed record LeadershipRequest(
        RingEpoch Epoch, PartitionId Partition, NodeId From, NodeId For, ulong Number, ImmutableArray<NodeId> Unreachable)
        : IReplicaRequest;

    /// <summary>
    /// Confirms that the sender's batches have finished, and that it will start none before it has requested leadership itself.
    /// The other fields echo the request.
    /// </summary>
    public sealed record LeadershipYielded(NodeId Node, PartitionId Partition, NodeId For, ulong Number) : IWireMessage;

    /// <summary>
    /// Makes the replica permanently refuse earlier epochs for this partition. The reply is <see cref="ReplicaFenced"/>.
    /// </summary>
    public sealed record FenceReplica(RingEpoch Epoch, PartitionId Partition) : IReplicaRequest;

    /// <summary>The fence is durable, and no request from an older epoch is in progress.</summary>
    public sealed record ReplicaFenced(NodeId Node, PartitionId Partition, RingEpoch Epoch) : IWireMessage;

    /// <summary>
    /// Makes a future primary take an image from one of the given nodes, in the partition's epoch. The reply is
    /// <see cref="ImagePrepared"/>.
    /// </summary>
    public sealed record PrepareImage(RingEpoch Epoch, PartitionId Partition, ImmutableArray<NodeId> Sources) : IReplicaRequest;

    /// <summary>The node has installed an image of that epoch, or has none and will take none.</summary>
    public sealed record ImagePrepared(NodeId Node, PartitionId Partition, RingEpoch Epoch) : IWireMessage;

    /// <summary>
    /// Makes the replica complete with the data of the given nodes. The reply, <see cref="ReplicaFilled"/>, is sent once the
    /// data is on disk.
    /// </summary>
    public sealed record FillReplica(RingEpoch Epoch, PartitionId Partition, ImmutableArray<NodeId> Sources) : IReplicaRequest;

    /// <summary>Everything that the sources held at their fences is on this node's disk.</summary>
    public sealed record ReplicaFilled(NodeId Node, PartitionId Partition, RingEpoch Epoch) : IWireMessage;

    /// <summary>Moves the partition's log to its new primaries. The reply is <see cref="StrongDataMoved"/>.</summary>
    public sealed record MoveStrongData(RingEpoch Epoch, PartitionId Partition) : IReplicaRequest;

    /// <summary>
    /// Every strong key present at the time of the request is held by a majority of both the old and the new primaries.
    /// </summary>
    public sealed record StrongDataMoved(NodeId Node, PartitionId Partition, RingEpoch Epoch) : IWireMessage;

    /// <summary>
    /// A fallback's request for the version vector that a primary has seen. The reply is <see cref="SeenReply"/>, or
    /// <see cref="ReplicaRefused"/> if the primary is not complete.
    /// </summary>
    public sealed record AskSeen(RingEpoch Epoch, PartitionId Partition) : IReplicaRequest;

    /// <summary>
    /// The primary is complete, assigns dots under this incarnation, and is guaranteed to have seen this vector.
    /// </summary>
    public sealed record SeenReply(NodeId Node, PartitionId Partition, Incarnation PrimaryIncarnation, VersionVector Seen)
        : IWireMessage;

    /// <summary>
    /// States that the primary holds every write that a fallback originated up to these counters, provided its incarnation is
    /// unchanged. The primary vouches for those writes from then on. The reply is <see cref="OriginsAdopted"/> or
    /// <see cref="ReplicaRefused"/>.
    /// </summary>
    public sealed record AdoptOrigins(
        RingEpoch Epoch, PartitionId Partition, Incarnation PrimaryIncarnation, VersionVector Origins)
        : IReplicaRequest;

    /// <summary>The primary has adopted the origins and stored that fact.</summary>
    public sealed record OriginsAdopted(NodeId Node, PartitionId Partition) : IWireMessage;

    /// <summary>
    /// Asks a member to confirm that it holds no write of these incarnations that an exchange would miss. The reply is
    /// <see cref="CloseConfirmed"/> or <see cref="ReplicaRefused"/>.
    /// </summary>
    public sealed record AskClose(RingEpoch Epoch, PartitionId Partition, ImmutableArray<Incarnation> Incarnations)
        : IReplicaRequest;

    /// <summary>The confirmation. <paramref name="Current"/> is the replica's incarnation; null if it has none.</summary>
    public sealed record CloseConfirmed(NodeId Node, Incarnation? Current) : IWireMessage;

    /// <summary>
    /// Proposes deleted keys for removal. The receiver agrees to those that it holds in the same state and below its watermarks.
    /// The reply is <see cref="ReapAgreed"/>.
    /// </summary>
    public sealed record AskReap(RingEpoch Epoch, PartitionId Partition, ImmutableArray<KeyHash> Keys) : IReplicaRequest;

    /// <summary>The keys that the sender agrees to remove.</summary>
    public sealed record ReapAgreed(NodeId Node, PartitionId Partition, ImmutableArray<BucketKey> Keys) : IWireMessage;

    /// <summary>Removes the keys that all primaries agreed on, if they are still in the same state. There is no reply.</summary>
    public sealed record CommitReap(RingEpoch Epoch, PartitionId Partition, ImmutableArray<KeyHash> Keys) : IReplicaRequest;

    /// <summary>A step of a partition's anti-entropy exchange. The initiator chooses the session number.</summary>
    public sealed record ExchangeStep(NodeId From, PartitionId Partition, ulong Session, ExchangeMessage Step) : IReplicaRequest;
}
