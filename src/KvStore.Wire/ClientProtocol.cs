using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.Replication;

namespace KvStore.Wire;

/// <summary>
/// What a door, or a coordinator that is no replica of the key, asks of a coordinator. Each is answered exactly once, maybe by
/// <see cref="Busy"/>.
/// </summary>
public static class ClientProtocol
{
    /// <summary>A request about one key, with what is left of the client's budget.</summary>
    public interface IClientRequest : IWireMessage
    {
        RequestId Request { get; }

        BucketKey Key { get; }

        TimeSpan Budget { get; }
    }

    /// <summary>Read the key. Answered by <see cref="GetDone"/>.</summary>
    public sealed record Get(RequestId Request, BucketKey Key, TimeSpan Budget) : IClientRequest
    {
        /// <summary>The numbers for this read; null for the bucket's.</summary>
        public Quorum? Quorum { get; init; }

        /// <summary>Whether to repair before the answer, so that what was seen is never unseen.</summary>
        public bool Monotonic { get; init; }

        /// <summary>Whether the answer is to bring the sealed context; sealing costs a hash, and most readers never write.</summary>
        public bool WantsContext { get; init; }

        /// <summary>
        /// Whether the asker can read a state with cells or totals. Any other gets a plain state, or <see cref="BadRequest.WrongType"/> where there is none.
        /// </summary>
        public bool KnowsObjects { get; init; }
    }

    /// <summary>
    /// Write the key, in place of what the coordinating replica holds at that moment and of nothing else, unless
    /// <see cref="Mode"/> says otherwise. Answered by <see cref="PutDone"/>. A null value deletes. A retry carries the same
    /// <paramref name="Request"/>.
    /// </summary>
    public sealed record Put(RequestId Request, BucketKey Key, ReadOnlyMemory<byte>? Value, TimeSpan Budget) : IClientRequest
    {
        /// <summary>The numbers for this write; null for the bucket's.</summary>
        public Quorum? Quorum { get; init; }

        /// <summary>What it supersedes.</summary>
        public WriteMode Mode { get; init; } = WriteMode.Overwrite;

        /// <summary>The sealed token of the read it is based on; empty without one.</summary>
        public ReadOnlyMemory<byte> Context { get; init; }

        /// <summary>When the value expires, in milliseconds since 1970 (UTC); 0 for never.</summary>
        public long ExpiresAt { get; init; }

        /// <summary>Whether the answer is to bring the sealed context of the state after the write.</summary>
        public bool WantsContext { get; init; }

        /// <summary>Whether an overwrite replaces a hash, list, set or sorted set too. Else that answers <see cref="BadRequest.WrongType"/>.</summary>
        public bool ReplacesObjects { get; init; }

        /// <summary>The ring by which another coordinator has passed it on to the receiver; none from a client.</summary>
        public RingEpoch PassedOn { get; init; }

        /// <summary>
        /// When its time is over, by the monotonic clock of the node that has it. Never sent: a link sets it on what comes, so that it counts from there and
        /// not from when somebody gets to it.
        /// </summary>
        public TimeSpan? Until { get; set; }
    }

    /// <summary>What the read came to.</summary>
    public sealed record GetDone(RequestId Request, GetResult Result, SiblingSet State, OperationTally Tally) : IWireMessage
    {
        /// <summary>The sealed token to hand back with a write that is based on this; empty unless it was asked for.</summary>
        public ReadOnlyMemory<byte> Context { get; init; }
    }

    /// <summary>What the write came to. <paramref name="Dot"/> names it; null when it was never minted.</summary>
    public sealed record PutDone(
        RequestId Request, PutResult Result, PutReason Reason, Refusal Refusal, OperationTally Tally, Dot? Dot) : IWireMessage
    {
        /// <summary>The sealed token of the state after the write; empty when it was not done or not asked for.</summary>
        public ReadOnlyMemory<byte> Context { get; init; }
    }

    /// <summary>The coordinator has as many requests under way as it takes. Nothing was done; try again a little later, or another node.</summary>
    public sealed record Busy(RequestId Request) : IWireMessage;

    /// <summary>The request makes no sense as it stands: nothing was done, and <paramref name="Text"/> says why and what would.</summary>
    public sealed record BadRequest(RequestId Request, string Text) : IWireMessage
    {
        /// <summary>Begins the text, since that is all that programs of earlier releases can read and show.</summary>
        private const string WrongTypeMark = "WRONGTYPE ";

        public bool IsWrongType => Text.StartsWith(WrongTypeMark, StringComparison.Ordinal);

        /// <summary>What the key holds, where the request was for a string of a strong bucket.</summary>
        public MetObject? Met { get; init; }

        /// <summary>A request for a value has met an object, of this type if that is known.</summary>
        public static BadRequest WrongType(RequestId request, ObjectType? type) => new(request, WrongTypeMark + ObjectTypes.NoValue(type));
    }

    /// <summary>Do this to a strong key. Answered by <see cref="RegisterDone"/>.</summary>
    public sealed record DoRegister(RequestId Request, BucketKey Key, RegisterCommand Command, TimeSpan Budget) : IClientRequest
    {
        /// <summary>Whether an earlier attempt with the same <paramref name="Request"/> may have made the change, or may yet.</summary>
        public bool IsRepeat { get; init; }

        /// <summary>As in <see cref="Put"/>.</summary>
        public RingEpoch PassedOn { get; init; }
    }

    /// <summary>What the operation on a strong key came to.</summary>
    public sealed record RegisterDone(RequestId Request, RegisterOutcome Outcome) : IWireMessage;

    /// <summary>
    /// Run this command where its key lives. Answered by <see cref="CommandDone"/>. Asked for, and passed on, from <see cref="RingLevel.Commands"/> on.
    /// </summary>
    /// <param name="Request">The same for every attempt.</param>
    /// <param name="Key">The one key that it is about.</param>
    /// <param name="Invocation">Its name and its arguments, in the bytes that commands travel in.</param>
    /// <param name="Budget">What is left of the client's time.</param>
    public sealed record RunCommand(RequestId Request, BucketKey Key, ReadOnlyMemory<byte> Invocation, TimeSpan Budget) : IClientRequest
    {
        /// <summary>Whether an earlier attempt with the same <paramref name="Request"/> may have run, or may yet: this one is told what it came to.</summary>
        public bool IsRepeat { get; init; }

        /// <summary>The sender has the answers to all requests of this session up to this number, and will not ask for one of them again.</summary>
        public ulong Settled { get; init; }

        /// <summary>As in <see cref="Put"/>.</summary>
        public RingEpoch PassedOn { get; init; }
    }

    /// <summary>What the command came to.</summary>
    /// <param name="Request">The request's id.</param>
    /// <param name="Result">Done, not done or unknown.</param>
    /// <param name="Failure">Why it is not done, or unknown.</param>
    /// <param name="Answer">What it answered, in the bytes that answers travel in. Empty unless it is done, and where only that is remembered.</param>
    public sealed record CommandDone(RequestId Request, CommandResult Result, CommandFailure Failure, ReadOnlyMemory<byte> Answer) : IWireMessage;

    /// <summary>
    /// Which keys of the bucket are there, from this place of a walk on, some <paramref name="Max"/> of them? Answered by <see cref="KeysListed"/>.
    /// </summary>
    public sealed record ListKeys(RequestId Request, BucketName Bucket, ScanPosition From, int Max, TimeSpan Budget) : IClientRequest
    {
        /// <summary>Only keys that hold this; null for all. Nodes heed it from <see cref="RingLevel.Objects"/> on.</summary>
        public ObjectType? Only { get; init; }

        /// <summary>No key, but its bucket.</summary>
        BucketKey IClientRequest.Key => new(Bucket, default);
    }

    /// <summary>What the listing came to.</summary>
    public sealed record KeysListed(RequestId Request, ListOutcome Outcome) : IWireMessage;

    /// <summary>Make this change of a bucket: an epoch of the ring. Answered by <see cref="BucketChanged"/>.</summary>
    public sealed record ChangeBucket(RequestId Request, BucketChange Change) : IWireMessage;

    /// <summary>What the change of a bucket came to; <paramref name="Text"/> says why it is not done, and what to do.</summary>
    public sealed record BucketChanged(RequestId Request, BucketOutcome Outcome, string Text, RingEpoch Epoch) : IWireMessage;

    /// <summary>How a change of a bucket ended.</summary>
    public enum BucketOutcome : byte
    {
        /// <summary>Every node that can be reached follows it.</summary>
        Done = 1,

        /// <summary>Nothing was changed.</summary>
        Refused = 2,

        /// <summary>It may be decided, now or later: no majority of the nodes has answered in time, or the ring has gone on unheard.</summary>
        Unknown = 3,
    }

    /// <summary>
    /// A request that names the cluster it is for, as whoever is connected by Akka.Remote has to: an address may be another cluster's by now. Answered as the
    /// request is, or by <see cref="OtherCluster"/>. <see cref="GetRing"/> says which cluster there is, and needs none.
    /// </summary>
    /// <param name="Cluster">The ring's.</param>
    /// <param name="Request">The request, as <see cref="WireCodec.EncodeNumbered(IWireMessage)"/> has it.</param>
    public sealed record Addressed(ClusterId Cluster, ReadOnlyMemory<byte> Request) : IWireMessage;

    /// <summary>This node is of that cluster, and the request was for another one. Nothing was done.</summary>
    public sealed record OtherCluster(RequestId Request, ClusterId Cluster) : IWireMessage;

    /// <summary>The ring, please, if it is newer than this epoch. Answered by <see cref="RingIs"/> only then.</summary>
    public sealed record GetRing(RingEpoch Known) : IWireMessage;

    /// <summary>The ring, for a client that sends its requests straight to the owners.</summary>
    public sealed record RingIs(Ring Ring) : IWireMessage;
}
