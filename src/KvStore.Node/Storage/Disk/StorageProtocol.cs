using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Changes;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// The messages between a node's actors and its <see cref="StorageActor"/>. Local only.
/// <para>A writer passes its writer id (<see cref="NodeDisk.NextLife"/>, a number that changes each time it opens or restarts)
/// and the storage actor's generation, which it learns from <see cref="Settled"/>, <see cref="ReplicaOpened"/> or
/// <see cref="StorageRestarted"/>. Messages of an earlier writer id or generation are dropped.</para>
/// </summary>
internal static class StorageProtocol
{
    /// <summary>
    /// A put, or a delete if the value is null. With an end, it deletes the range from the key to the end (exclusive).
    /// </summary>
    public readonly record struct DataWrite(byte[] Key, ReadOnlyMemory<byte>? Value, byte[]? End = null)
    {
        /// <summary>Whether the value is a <see cref="ValuePatch"/>.</summary>
        public bool IsPatch { get; init; }

        public void AddTo(WriteBatch batch)
        {
            if (End is { } end) batch.DeleteRange(Key, end);
            else if (Value is { } value) batch.Store(IsPatch ? ValueKind.Patch : ValueKind.Put, Key, value.Span);
            else batch.Delete(Key);
        }
    }

    /// <summary>Identifies a writer and its request, so that replies can be matched.</summary>
    /// <param name="ReplyTo">Receives the replies; <c>ActorRefs.Nobody</c> if none are needed.</param>
    /// <param name="WantsLogged">Whether the writer needs <see cref="Logged"/>.</param>
    public readonly record struct WriteTicket(
        IActorRef ReplyTo, long WriterId, long Generation, long Tag, bool WantsLogged = false);

    /// <summary>
    /// Writes the records atomically, after all earlier writes. The replies are <see cref="Logged"/>, if it was requested and the
    /// acknowledgment waits for a sync, and <see cref="Committed"/>, or else <see cref="NoSpace"/>.
    /// </summary>
    /// <param name="Synced">Whether to sync before the acknowledgment, regardless of the sync setting.</param>
    public sealed record Commit(WriteTicket Ticket, IReadOnlyList<DataWrite> Writes, bool Synced) : ILocalMessage
    {
        /// <summary>
        /// Whether it may use the reserve of a full disk: it is a small record that the node needs in order to serve, or its
        /// writer has admitted it by the rules for a full disk.
        /// </summary>
        public bool UsesReserve { get; init; }

        /// <summary>The entries for the change lists, which are written atomically with the records; null for none.</summary>
        public ListedChange[]? Changes { get; init; }

        /// <summary>Whether a full disk accepts it.</summary>
        public bool FitsFullDisk => UsesReserve || Writes.All(static write => write.Value is null);
    }

    /// <summary>The disk is full, and nothing of the commit was written. The writer's later commits are not affected.</summary>
    public sealed record NoSpace(long WriterId, long Tag) : ILocalMessage;

    /// <summary>Writes a small record with the next batch, also on a full disk. There is no reply.</summary>
    public sealed record WriteRecord(DataWrite Write) : ILocalMessage;

    /// <summary>Records a gap in every change list, with the next batch. There is no reply.</summary>
    public sealed record LoseChangeLists : ILocalMessage;

    /// <summary>
    /// The write is in the commit log, and only a machine crash can lose it. May arrive after <see cref="Committed"/>, and is
    /// then redundant.
    /// </summary>
    public sealed record Logged(long WriterId, long Tag) : ILocalMessage;

    /// <summary>The write is as durable as requested, and visible to all later reads.</summary>
    public sealed record Committed(long WriterId, long Tag) : ILocalMessage;

    /// <summary>Reads the state of a key from disk. The reply is <see cref="Loaded"/>.</summary>
    public sealed record Load(IActorRef ReplyTo, long WriterId, PartitionId Partition, BucketKey Name, byte[] Key)
        : ILocalMessage;

    public sealed record Loaded(long WriterId, BucketKey Name, LoadResult Result) : ILocalMessage;

    /// <summary>
    /// Opens a replica: waits until the writes under its earlier writer ids have settled, then reads its metadata and hash tree.
    /// The reply is <see cref="ReplicaOpened"/>.
    /// </summary>
    /// <param name="Counts">The key of the saved counts to load, or null.</param>
    public sealed record OpenReplica(IActorRef ReplyTo, long WriterId, PartitionId Partition, byte[]? Counts = null)
        : ILocalMessage;

    /// <param name="Meta">Null if the metadata is absent or unreadable.</param>
    /// <param name="Tree">The hash tree that a clean stop or a checkpoint has last stored, or null. It may be stale.</param>
    /// <param name="Counts">Null if there are no saved counts; empty if they are unreadable.</param>
    public sealed record ReplicaOpened(long WriterId, long Generation, ReplicaMeta? Meta, byte[]? Tree, byte[]? Counts = null)
        : ILocalMessage
    {
        public bool IsMetaUnreadable { get; init; }

        /// <summary>The records that were dropped since the replica was last complete, or null.</summary>
        public Data.LostRange? Lost { get; init; }

        /// <summary>Whether the records that depend on the lost ones have been deleted.</summary>
        public bool IsCleanedUp { get; init; }

        /// <summary>The records of the states' counts, or null if they are unreadable.</summary>
        public IReadOnlyList<(BucketName Bucket, CountRecord? Record)>? Totals { get; init; } = [];

        /// <summary>The hash tree of the stored states, if the replica has saved it with each write.</summary>
        public Data.SavedTree? SavedTree { get; init; }

        /// <summary>Whether there may be records of a saved tree, valid or not.</summary>
        public bool HasSavedTreeRecords { get; init; }

        public Listing.IndexState Indexes { get; init; }

        public bool IsDueIndexComplete { get; init; }

        /// <summary>Null unless the keys are an image that the replica has not adopted.</summary>
        public ImageMark? Image { get; init; }

        public bool IsImageUnreadable { get; init; }

        /// <summary>The deletes that remove the staged pages left by interrupted fetches.</summary>
        public IReadOnlyList<DataWrite> StagedPageDeletes { get; init; } = [];

        /// <summary>The readable records of reservations, including those that are unused.</summary>
        public IReadOnlyList<(BucketKey Record, SiblingSet State)> Reservations { get; init; } = [];
    }

    /// <summary>
    /// Reads all states of a partition, after the sender's earlier writes. The replies are <see cref="Scanned"/> messages.
    /// </summary>
    /// <param name="Tenure">An incarnation whose highest counter the scan reports.</param>
    public sealed record Scan(IActorRef ReplyTo, long WriterId, long Tag, PartitionId Partition, Incarnation? Tenure)
        : ILocalMessage
    {
        /// <summary>The ranges of states that are about to be deleted, if it reads only those.</summary>
        public IReadOnlyList<(byte[] Begin, byte[] End)>? Deleted { get; init; }

        /// <summary>
        /// Whether this scan cancels an earlier one, whose tree it replaces. A scan that recovers a counter is never canceled.
        /// </summary>
        public bool Supersedes(Scan earlier) => Deleted is null && earlier.Partition == Partition && earlier.Tenure is null;
    }

    /// <summary>One part of a scan.</summary>
    /// <param name="Entries">The tokens and hashes of the states.</param>
    /// <param name="Unreadable">The keys whose states cannot be read.</param>
    /// <param name="HasHoles">Whether parts of the partition could not be read, so that not even their key names are
    /// known.</param>
    /// <param name="IsLast">Whether this is the last part.</param>
    /// <param name="Highest">In the last part, the incarnation's highest counter in any clock, or 0 if there is none.</param>
    public sealed record Scanned(
        long WriterId, long Tag, IReadOnlyList<(ulong Token, ulong Hash)> Entries, IReadOnlyList<BucketKey> Unreadable,
        bool HasHoles, bool IsLast, ulong Highest) : ILocalMessage;

    /// <summary>
    /// Lists the matching keys of a partition, with the hashes of their states. The reply is <see cref="Listed"/>.
    /// </summary>
    public sealed record ListStates(IActorRef ReplyTo, long WriterId, long Tag, PartitionId Partition, ListingFilter Filter)
        : ILocalMessage;

    /// <param name="Entries">The matching keys that could be read.</param>
    /// <param name="Unreadable">The keys whose states cannot be read.</param>
    /// <param name="HasHoles">Whether parts of the partition could not be read, so that not even their key names are
    /// known.</param>
    public sealed record Listed(
        long WriterId, long Tag, IReadOnlyList<KeyHash> Entries, IReadOnlyList<BucketKey> Unreadable, bool HasHoles)
        : ILocalMessage
    {
        /// <summary>The last key examined, if a limit of the filter has stopped the listing.</summary>
        public BucketKey? Through { get; init; }

        /// <inheritdoc cref="LeafKeys.Sizes"/>
        public IReadOnlyList<int>? Sizes { get; init; }
    }

    /// <summary>Lists a page of a partition's due index. The reply is <see cref="DueListed"/>.</summary>
    /// <param name="DueBy">Lists the entries that are due at this time. Null scans the states instead, and lists the entries that
    /// the index lacks.</param>
    /// <param name="From">The position at which the previous page ended; null for the first page.</param>
    public sealed record ListDue(IActorRef ReplyTo, long WriterId, long Tag, PartitionId Partition, long? DueBy, byte[]? From)
        : ILocalMessage;

    /// <param name="Next">The start of the next page; null after the last.</param>
    /// <param name="Unreadable">The keys whose states cannot be read.</param>
    /// <param name="HasHoles">Whether states could not be read, so that not even their key names are known.</param>
    public sealed record DueListed(
        long WriterId, long Tag, IReadOnlyList<DueKey> Entries, byte[]? Next, IReadOnlyList<BucketKey> Unreadable, bool HasHoles)
        : ILocalMessage;

    /// <summary>
    /// Lists a page of a bucket's keys. The reply is <see cref="ReplicaProtocol.ReplicaListed"/>, or
    /// <see cref="ReplicaProtocol.ReplicaRefused"/> if a record is unreadable.
    /// </summary>
    /// <param name="Self">This node.</param>
    /// <param name="Bucket">The bucket's definition in the ring.</param>
    /// <param name="Max">The maximum number of keys. It is exceeded if more keys share one position.</param>
    /// <param name="WallMilliseconds">Keys that have expired at this time are omitted.</param>
    public sealed record ListNames(
        IActorRef ReplyTo, NodeId Self, ReplicaProtocol.ListReplica Request, BucketDefinition Bucket, int Max,
        long WallMilliseconds) : ILocalMessage
    {
        /// <summary>Whether the partition has a complete name index.</summary>
        public bool IsIndexed { get; init; }
    }

    /// <summary>Requests a <see cref="Settled"/> reply once the sender's earlier writes have completed.</summary>
    public sealed record Settle(IActorRef ReplyTo, long WriterId) : ILocalMessage;

    public sealed record Settled(long WriterId, long Generation) : ILocalMessage;

    /// <summary>Runs an action that does not block, between the writer's earlier writes and its later ones.</summary>
    public sealed record AfterWrites(IActorRef Writer, Action Action) : ILocalMessage;

    /// <summary>
    /// Published on the event stream when the storage actor has restarted. Earlier requests get no reply; each has by now either
    /// taken effect or been lost.
    /// </summary>
    public sealed record StorageRestarted(long Generation) : ILocalMessage;

    /// <summary>
    /// Writes the clean-stop marker during a graceful shutdown, after all writers have stopped. The reply is
    /// <see cref="DiskClosed"/>.
    /// </summary>
    public sealed class CloseDisk : ILocalMessage
    {
        public static readonly CloseDisk Instance = new();
    }

    public sealed class DiskClosed : ILocalMessage
    {
        public static readonly DiskClosed Instance = new();
    }
}
