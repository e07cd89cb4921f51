using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire;

/// <summary>
/// The requests that a coordinator receives from a listener, a client, or another coordinator that is not a replica of the key.
/// Each request gets exactly one reply, which may be <see cref="Busy"/>.
/// </summary>
internal static class ClientProtocol
{
    /// <summary>A request for one key. It carries the client's remaining time budget.</summary>
    public interface IClientRequest : IWireMessage
    {
        RequestId Request { get; }

        BucketKey Key { get; }

        TimeSpan Budget { get; }
    }

    /// <summary>A request that must not overtake a pipeline that has latched its key.</summary>
    public interface IOrderedRequest : IClientRequest
    {
        /// <summary>Whether its port has taken care of that. Only a node's ports set it; it is not sent.</summary>
        bool IsLatched { get; set; }
    }

    /// <summary>A request whose reply may be large.</summary>
    public interface ILimitedRequest : IClientRequest
    {
        /// <summary>
        /// The largest reply for which a port has memory, or 0 if the sender reserves none. A request with a larger reply changes
        /// nothing, and returns the size. Never sent for a <see cref="Get"/>.
        /// </summary>
        int ReplyLimit { get; set; }
    }

    /// <summary>A request that runs at the leader of its key, and may change it.</summary>
    public interface ILeaderRequest : IOrderedRequest
    {
        /// <summary>
        /// The time after which it must not start, on the local node's monotonic clock. It is never sent: it is set on arrival,
        /// so that time spent in a queue counts. A request that has started may use its whole budget.
        /// </summary>
        TimeSpan? StartBy { get; set; }

        /// <summary>The ring epoch of the node that has forwarded it; none if it comes from a client.</summary>
        RingEpoch ForwardedAtEpoch { get; }
    }

    /// <summary>Reads a key. The reply is <see cref="GetDone"/>.</summary>
    public sealed record Get(RequestId Request, BucketKey Key, TimeSpan Budget) : ILimitedRequest, IOrderedRequest
    {
        public bool IsLatched { get; set; }

        public int ReplyLimit { get; set; }

        /// <summary>The quorum for this read; null uses the bucket's.</summary>
        public Quorum? Quorum { get; init; }

        /// <summary>Whether to repair replicas before replying, so that a later read never returns an older state.</summary>
        public bool Monotonic { get; init; }

        /// <summary>
        /// Whether the reply includes the sealed causal context. Sealing costs a hash, and most readers never write.
        /// </summary>
        public bool WantsContext { get; init; }

        /// <summary>Whether the sender cannot read every type of value, and is refused. Only the decoder sets it.</summary>
        public bool IsFromOldClient { get; init; }

        /// <summary>Whether the read does not count as a use of the key. Only a node's ports set it; it is not sent.</summary>
        public bool IsInspection { get; init; }

        /// <summary>The primaries whose copies the result must include. Only a change feed sets it; it is not sent.</summary>
        public ImmutableArray<NodeId>? Includes { get; init; }

        /// <summary>Whether the reply may lack a string's value. Only a node's ports set it; it is not sent.</summary>
        public bool IgnoresValue { get; init; }
    }

    /// <summary>
    /// Writes a key; a null value deletes it. By default the write supersedes exactly the versions that the coordinating replica
    /// holds at that time; see <see cref="Mode"/>. A retry carries the same <paramref name="Request"/>. The reply is
    /// <see cref="PutDone"/>.
    /// </summary>
    public sealed record Put(RequestId Request, BucketKey Key, ReadOnlyMemory<byte>? Value, TimeSpan Budget) : ILeaderRequest
    {
        public bool IsLatched { get; set; }

        /// <summary>The node that has decoded the request may shorten it.</summary>
        public TimeSpan Budget { get; set; } = Budget;

        /// <summary>The quorum for this write; null uses the bucket's.</summary>
        public Quorum? Quorum { get; init; }

        /// <summary>Selects the versions that the write supersedes.</summary>
        public WriteMode Mode { get; init; } = WriteMode.Overwrite;

        /// <summary>The sealed causal context of the read that the write is based on; empty if there was none.</summary>
        public ReadOnlyMemory<byte> Context { get; init; }

        /// <summary>The expiry time in milliseconds since 1970 (UTC); 0 for never.</summary>
        public long ExpiresAt { get; init; }

        /// <summary>Whether its client has given a duration, so that a pause of the write postpones the expiry.</summary>
        public bool HasRelativeExpiry { get; init; }

        /// <summary>Whether the reply includes the sealed causal context of the state after the write.</summary>
        public bool WantsContext { get; init; }

        /// <summary>
        /// Whether an overwrite may replace a hash, list, set or sorted set. If not, such a key returns
        /// <see cref="BadRequest.WrongType"/>.
        /// </summary>
        public bool ReplacesObjects { get; init; }

        /// <summary>
        /// If an earlier attempt may have been applied, the time from the first one to this one's deadline for starting;
        /// otherwise zero. Releases before 0.5.0 ignore it.
        /// </summary>
        public TimeSpan SinceFirstAttempt { get; init; }

        /// <summary>
        /// The ring epoch under which another coordinator forwarded the request; none if it came from a client.
        /// </summary>
        public RingEpoch ForwardedAtEpoch { get; init; }

        public TimeSpan? StartBy { get; set; }
    }

    /// <summary>The result of a read.</summary>
    public sealed record GetDone(RequestId Request, GetResult Result, SiblingSet State, OperationTally Tally) : IWireMessage
    {
        /// <summary>The sealed causal context for a write based on this read; empty unless requested.</summary>
        public ReadOnlyMemory<byte> Context { get; init; }

        /// <inheritdoc cref="RingReply.Time"/>
        public long Time { get; init; }

        /// <summary>The length of a value that <see cref="Get.IgnoresValue"/> has left out. It is not sent.</summary>
        public int OmittedBytes { get; init; }
    }

    /// <summary>The result of a write. <paramref name="Dot"/> identifies the write; it is null if no dot was assigned.</summary>
    public sealed record PutDone(
        RequestId Request, RequestResult Result, PutReason Reason, Refusal Refusal, OperationTally Tally, Dot? Dot) : IWireMessage
    {
        /// <summary>
        /// The sealed causal context after the write; empty if the write was not done or no context was requested.
        /// </summary>
        public ReadOnlyMemory<byte> Context { get; init; }
    }

    /// <summary>
    /// The coordinator is at its limit of concurrent requests. Nothing was done; retry later or on another node.
    /// </summary>
    public sealed record Busy(RequestId Request) : IWireMessage;

    /// <summary>
    /// The request is invalid. Nothing was done, and <paramref name="Text"/> explains why and how to correct it.
    /// </summary>
    public sealed record BadRequest(RequestId Request, string Text) : IWireMessage
    {
        public BadRequestKind Kind => BadRequestCodec.KindOf(Text);

        /// <summary>Whether the request is valid, but the node does not serve requests yet.</summary>
        public bool IsTemporary => Kind == BadRequestKind.Temporary;

        /// <summary>The text of a temporary refusal without its prefix.</summary>
        public string Reason => BadRequestCodec.ReasonOf(Text);

        public static BadRequest Temporary(RequestId request, string reason) => new(request, BadRequestCodec.Temporary(reason));

        public bool IsWrongType => Kind == BadRequestKind.WrongType;

        /// <summary>The object that the key holds, if the request was for a string in a strong bucket.</summary>
        public TypeMismatch? Mismatch { get; init; }

        /// <summary>Creates the error for a value request on a key that holds an object. The type is null if unknown.</summary>
        public static BadRequest WrongType(RequestId request, ObjectType? type) =>
            new(request, BadRequestCodec.WrongType(ObjectTypes.NoValue(type)));
    }

    /// <summary>An operation on a strong key. The reply is <see cref="StrongKeyDone"/>.</summary>
    public sealed record StrongKeyRequest(RequestId Request, BucketKey Key, StrongOperation Command, TimeSpan Budget)
        : ILeaderRequest, ILimitedRequest
    {
        public bool IsLatched { get; set; }

        public int ReplyLimit { get; set; }

        /// <summary>
        /// Whether an earlier attempt with the same <paramref name="Request"/> may have made the change, or still may.
        /// </summary>
        public bool IsRepeat { get; init; }

        /// <inheritdoc cref="Put.HasRelativeExpiry"/>
        public bool HasRelativeExpiry { get; init; }

        /// <summary>The ring epoch under which the request was forwarded, as in <see cref="Put"/>.</summary>
        public RingEpoch ForwardedAtEpoch { get; init; }

        public TimeSpan? StartBy { get; set; }
    }

    /// <summary>The result of an operation on a strong key.</summary>
    public sealed record StrongKeyDone(RequestId Request, StrongOutcome Outcome) : IWireMessage;

    /// <summary>Runs a command at the leader of its key. The reply is <see cref="CommandDone"/>.</summary>
    /// <param name="Request">The request id, which is the same for every attempt.</param>
    /// <param name="Key">The key that the command operates on.</param>
    /// <param name="Invocation">The encoded command, or another <see cref="InvocationKind"/>.</param>
    /// <param name="Budget">The client's remaining time.</param>
    public sealed record RunCommand(RequestId Request, BucketKey Key, ReadOnlyMemory<byte> Invocation, TimeSpan Budget)
        : ILeaderRequest, ILimitedRequest
    {
        public bool IsLatched { get; set; }

        public int ReplyLimit { get; set; }

        public InvocationKind Kind => InvocationFormat.KindOf(Invocation);

        /// <summary>Whether the command does not count as a use of its keys. Releases before 0.5.0 ignore it.</summary>
        public bool IsInspection { get; init; }

        /// <summary>
        /// Whether an earlier attempt with the same <paramref name="Request"/> may have run, or still may. If it did, this
        /// attempt returns its result.
        /// </summary>
        public bool IsRepeat { get; init; }

        /// <summary>The sequence number up to which the sender has all replies of this session, and will not retry.</summary>
        public ulong Settled { get; init; }

        /// <summary>The ring epoch under which the request was forwarded, as in <see cref="Put"/>.</summary>
        public RingEpoch ForwardedAtEpoch { get; init; }

        public TimeSpan? StartBy { get; set; }
    }

    /// <summary>The result of a command.</summary>
    /// <param name="Request">The request's id.</param>
    /// <param name="Result">Done, not done or unknown.</param>
    /// <param name="Failure">The reason why the command was not done, or why its outcome is unknown.</param>
    /// <param name="Answer">The encoded reply. Empty if the command is not done, or if only its completion is remembered.</param>
    public sealed record CommandDone(RequestId Request, RequestResult Result, CommandFailure Failure, ReadOnlyMemory<byte> Answer)
        : IWireMessage;

    /// <summary>
    /// Lists about <paramref name="Max"/> keys of a bucket, starting at a scan position. The reply is <see cref="KeysListed"/>.
    /// </summary>
    public sealed record ListKeys(RequestId Request, BucketName Bucket, ScanPosition From, int Max, TimeSpan Budget)
        : IOrderedRequest
    {
        public bool IsLatched { get; set; }

        /// <summary>The type of keys to list; null for all.</summary>
        public ObjectType? Only { get; init; }

        /// <summary>Keys that do not match this glob pattern may be left out.</summary>
        internal Key? Pattern { get; init; }

        /// <summary>Asks for the states of the position's partition instead. Not for strong buckets.</summary>
        internal StoredRange? Stored { get; init; }

        /// <summary>The bucket with an empty key, because a listing has no single key.</summary>
        BucketKey IClientRequest.Key => new(Bucket, default);
    }

    /// <summary>The result of a listing.</summary>
    public sealed record KeysListed(RequestId Request, ListOutcome Outcome) : IWireMessage;

    /// <summary>Changes a bucket, which creates a new ring epoch. The reply is <see cref="BucketChanged"/>.</summary>
    public sealed record ChangeBucket(RequestId Request, BucketChange Change) : IWireMessage;

    /// <summary>The result of a bucket change. If it is not done, <paramref name="Text"/> explains why and what to do.</summary>
    public sealed record BucketChanged(RequestId Request, BucketOutcome Outcome, string Text, RingEpoch Epoch) : IWireMessage;

    /// <summary>The outcome of a bucket change.</summary>
    public enum BucketOutcome : byte
    {
        /// <summary>Every reachable node has applied the change.</summary>
        Done = 1,

        /// <summary>Nothing was changed.</summary>
        Refused = 2,

        /// <summary>
        /// The change may be decided, now or later. Either no majority replied in time, or the ring advanced without this node
        /// learning the result.
        /// </summary>
        Unknown = 3,
    }

    /// <summary>
    /// A request wrapped with the id of its cluster. Senders on Akka.Remote must use it, because an address may since have passed
    /// to another cluster. The reply is that of the inner request, or <see cref="OtherCluster"/>. <see cref="GetRing"/> needs no
    /// wrapper, since it is how a sender discovers the cluster.
    /// </summary>
    /// <param name="Cluster">The cluster id from the sender's ring.</param>
    /// <param name="Request">The request, encoded by <see cref="WireCodec.EncodeNumbered(IWireMessage)"/>.</param>
    public sealed record Addressed(ClusterId Cluster, ReadOnlyMemory<byte> Request) : IWireMessage;

    /// <summary>
    /// The request was addressed to another cluster than this node's, which the message names. Nothing was done.
    /// </summary>
    public sealed record OtherCluster(RequestId Request, ClusterId Cluster) : IWireMessage;

    /// <summary>
    /// Requests the ring if it is newer than the given epoch. The reply, <see cref="RingReply"/>, is sent only in that case.
    /// </summary>
    public sealed record GetRing(RingEpoch Known) : IWireMessage;

    /// <summary>The ring, for a client that routes its requests to the primaries. Its accounts are never encoded.</summary>
    public sealed record RingReply(Ring Ring) : IWireMessage
    {
        /// <summary>The time by which the node expires values, in Unix milliseconds; 0 if it has not sent one.</summary>
        public long Time { get; init; }
    }
}
