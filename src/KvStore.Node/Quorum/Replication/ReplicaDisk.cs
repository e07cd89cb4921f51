using Akka.Actor;
using KvStore.Core;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Changes;
using KvStore.Core.Coordination;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Listing;
using KvStore.Storage.Format;
using KvStore.Transport.Loop;

namespace KvStore.Node.Replication;

/// <summary>
/// Translates a replica's disk effects into messages to the storage actor: it builds the records, and matches replies to
/// requests. Owned by one <see cref="ReplicaServer"/>. A session is the period from one <c>Open</c> to the next.
/// <para>Invariants: (1) within a session, messages are sent in the order of the effects; (2) a restart of either side starts a
/// new session, which ignores replies to the previous one; (3) a synced metadata write (an incarnation, a lease of dot counters
/// or a fence) either becomes durable or is written again in the next session.</para>
/// </summary>
internal sealed class ReplicaDisk(ReplicaContext context, PartitionId partition, ReplicaShardView slot)
{
    /// <summary>
    /// A placeholder for the keys in unreadable blocks, whose names are unknown. No client can write it, because its bucket is
    /// internal.
    /// </summary>
    public static readonly BucketKey Hole = new(BucketName.Create("kv.damaged"), Key.Of("unknown"));

    private readonly SortedDictionary<long, ReplicaEffect> _unsynced = [];
    private readonly Dictionary<long, (StorageProtocol.Scan Request, HashTree Tree)> _scans = [];
    private readonly List<StorageProtocol.DataWrite> _batch = [];
    private readonly List<ListedChange> _changes = [];
    private readonly SortedRun _run = new();
    private long _lastTag;
    private bool _lastReadMissedCache;

    /// <summary>Whether the batch stores or ends a prepared part. Its log relies on both, so they are always synced.</summary>
    private bool _hasPart;

    /// <summary>The replica's address.</summary>
    public IActorRef Owner => slot.Address;

    /// <summary>The id of the current session. Every request carries it, and every reply returns it.</summary>
    public long WriterId { get; private set; }

    /// <summary>Identifies the storage actor's instance that last opened the replica; changes when it restarts.</summary>
    public long Generation { get; set; }

    /// <summary>The incarnation that the last BeginIncarnation made durable.</summary>
    public Incarnation BegunIncarnation { get; private set; }

    /// <summary>The tag of <see cref="Close"/>, or 0 before it is called.</summary>
    public long ClosingTag { get; private set; }

    /// <summary>The tag of the last <see cref="DeleteBuckets"/>, or 0 if there was none.</summary>
    public long DeletingTag { get; private set; }

    /// <summary>Returns the mark of the saved hash tree, if there is one.</summary>
    public Func<StorageProtocol.DataWrite?> TreeMark { get; init; } = static () => null;

    /// <summary>
    /// Returns true if a reply's tag (correlation ID) belongs to a <see cref="Store"/>. All other requests have negative tags.
    /// </summary>
    public static bool IsStore(long tag) => tag > 0;

    /// <summary>Sends a request to the storage actor, in order with the stores.</summary>
    public void Send(object request) => slot.Pass.TellStorage(request);

    /// <summary>Starts a new session. The storage actor first completes all earlier requests.</summary>
    public void Open()
    {
        WriterId = context.Disk.NextLife();
        _scans.Clear();
        Send(new StorageProtocol.OpenReplica(Owner, WriterId, partition, DataKeys.StateCounts(partition)));
    }

    /// <summary>
    /// Returns the key's state if it is readable without blocking. Otherwise returns null, and the caller must call
    /// <see cref="TryLoad"/> for the same key next, which skips the lookup that has just missed.
    /// </summary>
    public SiblingSet? TryRead(BucketKey name)
    {
        if (_lastReadMissedCache) return null;
        _lastReadMissedCache = !TryLoadCached(name, out var result);
        return _lastReadMissedCache ? null : result.Set;
    }

    /// <summary>Like <see cref="TryRead"/>, but also returns null for a large object, whose calls may block.</summary>
    public SiblingSet? TryReadSmall(BucketKey name) => TryRead(name) is { Cells.IsLarge: false } set ? set : null;

    /// <summary>Like <see cref="TryReadSmall"/>, for the undecoded state or its header.</summary>
    public bool TryReadBytes(BucketKey name, bool acceptsHeader, out StoredReply stored)
    {
        var lookup = context.Disk.TryReadState(partition, name, acceptsHeader, out var bytes, out var isHeader);
        stored = new StoredReply(bytes, isHeader);
        _lastReadMissedCache = lookup == RecordLookup.NeedsDisk;
        if (lookup != RecordLookup.Done) return false;
        return bytes is null || SiblingSetCodec.IsPlain(bytes)
            || (SiblingSetCodec.TryRead(bytes, out var set) && !set.Cells.IsLarge);
    }

    /// <summary>
    /// Loads the key's state if that does not block. Otherwise returns false, and a reader replies with Loaded.
    /// </summary>
    public bool TryLoad(BucketKey name, out LoadResult result)
    {
        var missedCache = _lastReadMissedCache;
        _lastReadMissedCache = false;
        result = default;
        if (!missedCache && TryLoadCached(name, out result)) return true;
        Send(new StorageProtocol.Load(Owner, WriterId, partition, name, DataKeys.State(partition, name)));
        return false;
    }

    /// <inheritdoc cref="Replica.IsUndecodable"/>
    /// <remarks>Blocks on the disk. A block that cannot be read is left to the healer, which drops it.</remarks>
    public bool IsUndecodable(BucketKey name)
    {
        EventLoop.BeforeBlocking();
        context.Disk.TryReadRecord(DataKeys.State(partition, name), mayWait: true, out var bytes);
        return bytes is not null && !SiblingSetCodec.TryRead(bytes, out _);
    }

    /// <param name="store">The state to write. The replica has decided whether a full disk may take it.</param>
    /// <param name="derived">The counts and index entries that change with it.</param>
    public void Store(ReplicaEffect.Store store, StorageProtocol.DataWrite[] derived)
    {
        var before = store.Before ?? SiblingSet.Empty;
        var keepsDueEntry = DueKey.AreEqual(store.Key, before, store.Set);
        _hasPart |= PartKeys.IsRecord(store.Key);
        if (context.Ring.Buckets.HasFeed(store.Key.Bucket)) ListChange(store);
        if (keepsDueEntry && _batch.Count == 0 && !_hasPart && IsOneSmallRecord(store))
        {
            Span<byte> key = stackalloc byte[DataKeys.StateSize(store.Key)];
            DataKeys.WriteState(key, partition, store.Key);
            slot.Pass.Storage.Commit(TicketOf(store.Ticket.Value, store.AwaitsLogged), key, store.Set, derived, TakeChanges());
            context.Disk.LargeValues.Record(store.Key, bytes: 0);
        }
        else StoreRecords(store, derived, DueKey.Of(store.Key, before), DueKey.Of(store.Key, store.Set));
    }

    private void ListChange(ReplicaEffect.Store store)
    {
        var now = slot.Pass.Time.Now;
        if (ChangeEntry.OfStore(store.Key.Key, store.Before, store.Set, store.ChangedCells, now) is { } entry)
            _changes.Add(new ListedChange(store.Key.Bucket, entry.Encode()));
    }

    private ListedChange[]? TakeChanges()
    {
        if (_changes.Count == 0) return null;
        ListedChange[] changes = [.. _changes];
        _changes.Clear();
        return changes;
    }

    private void StoreRecords(ReplicaEffect.Store store, StorageProtocol.DataWrite[] derived, DueKey? wasDue, DueKey? due)
    {
        var record = RecordOf(store, out var size);
        context.Disk.LargeValues.Record(store.Key, size);
        _batch.Add(record);
        _batch.AddRange(derived);
        if (wasDue is { } removed && wasDue != due) _batch.Add(DueRecord(removed, isPresent: false));
        if (due is { } added && wasDue != due) _batch.Add(DueRecord(added, isPresent: true));
        if (store.Pages is { } pages) _batch.AddRange(WritesOf(store.Key, pages));
        for (var i = 0; i < store.FallbackFor.Count; i++)
        {
            var hint = new HintRecord(slot.Pass.Time.Now, size, Counts: true).ToBytes();
            _batch.Add(
                new StorageProtocol.DataWrite(DataKeys.Hint(new HintId(store.FallbackFor[i], partition, store.Key)), hint));
        }
        _run.Add(store);
        if (store.HasMoreInBatch) return;

        // A table becomes visible on its own, so a crash could leave it without its entries in the change lists.
        var isTable = _run.End() >= context.Options.IngestedFromKeys && !_hasPart && _changes.Count == 0;

        // A table and the tree's changes are not written atomically. The table writer deletes the mark meanwhile.
        if (isTable && TreeMark() is { } mark) _batch.Add(mark);
        var commit = new StorageProtocol.Commit(TicketOf(store.Ticket.Value, store.AwaitsLogged), _batch.ToArray(), _hasPart)
        {
            UsesReserve = true,
            Changes = TakeChanges(),
        };
        _hasPart = false;
        Send(isTable ? new TableWriterActor.TableCommit(partition, commit) : commit);
        _batch.Clear();
        if (isTable) _batch.TrimExcess();
    }

    /// <summary>Writes the metadata in order with the stores, without a sync.</summary>
    public void SaveMeta(ReplicaMeta meta) => Send(LastMeta = --_lastTag, [MetaRecord(meta)], synced: false);

    /// <summary>Writes any other small record in order with the stores, without a sync.</summary>
    public void Write(StorageProtocol.DataWrite record)
    {
        if (_batch.Count > 0) _batch.Add(record);
        else Send(--_lastTag, [record], synced: false);
    }

    /// <summary>Writes records on which later stores depend, in order with them, and also on a full disk.</summary>
    public void WriteWithReserve(StorageProtocol.DataWrite[] records) => Send(--_lastTag, records, synced: false);

    /// <summary>Writes at least one record in order with the stores. Returns the tag of its Committed or NoSpace.</summary>
    public long Write(StorageProtocol.DataWrite[] records)
    {
        Send(new StorageProtocol.Commit(TicketOf(--_lastTag, wantsLogged: false), records, Synced: false));
        return _lastTag;
    }

    /// <summary>Writes pages, if any, in order with the stores. Returns the tag of their Committed or NoSpace.</summary>
    public long Write(BucketKey name, PageBatch? pages)
    {
        // The storage actor does not reply to an empty batch. This page never exists, so deleting it is harmless.
        var nothing = new StorageProtocol.DataWrite(DataKeys.Page(partition, name, long.MaxValue), Value: null);
        return Write(pages is null ? [nothing] : [.. WritesOf(name, pages).DefaultIfEmpty(nothing)]);
    }

    /// <summary>
    /// Adds or removes entries in the index of deleted and expiring keys, in order with the stores. Returns the tag of the
    /// Committed reply.
    /// </summary>
    public long WriteDue(IEnumerable<DueKey> entries, bool arePresent)
    {
        Send(--_lastTag, [.. entries.Select(entry => DueRecord(entry, arePresent))], synced: false);
        return _lastTag;
    }

    /// <summary>The tag of the last <see cref="SaveMeta"/>.</summary>
    public long LastMeta { get; private set; }

    /// <summary>Makes an incarnation, a lease, a fence or a promise durable, regardless of the sync setting.</summary>
    public void SyncMeta(ReplicaEffect effect, ReplicaMeta meta)
    {
        if (effect is ReplicaEffect.BeginIncarnation begin)
        {
            BegunIncarnation = Incarnation.Of(context.Self, context.Start.Number, context.Disk.NextTenure());
            meta = meta with { Tenure = BegunIncarnation, LeaseEnd = begin.LeaseBlock };
        }
        else if (effect is ReplicaEffect.ExtendLease extend && meta.Tenure == extend.Incarnation)
        {
            meta = meta with { LeaseEnd = extend.End };
        }
        _unsynced.Add(--_lastTag, effect);
        Send(_lastTag, [MetaRecord(meta)], synced: true);
    }

    /// <summary>Makes records durable atomically with the metadata.</summary>
    public void SyncWithMeta(StorageProtocol.DataWrite[] records, ReplicaMeta meta) =>
        Send(--_lastTag, [.. records, MetaRecord(meta)], synced: true);

    /// <summary>Has the storage actor run a short action when all earlier writes are visible, and no later one is.</summary>
    public void AfterWrites(Action action) => Send(new StorageProtocol.AfterWrites(Owner, action));

    /// <summary>Whether any metadata write is not yet durable.</summary>
    public bool HasUnsyncedMeta => _unsynced.Count > 0;

    /// <summary>
    /// Removes and returns the effect whose metadata a commit made durable, or returns null for any other tag.
    /// </summary>
    public ReplicaEffect? TakeSynced(long tag)
    {
        _unsynced.Remove(tag, out var effect);
        return effect;
    }

    /// <summary>Removes and returns the metadata writes that were not confirmed as durable in the previous session.</summary>
    public IReadOnlyList<ReplicaEffect> TakeUnsynced()
    {
        var unsynced = _unsynced.Values.ToArray();
        _unsynced.Clear();
        return unsynced;
    }

    /// <summary>Starts a scan that fills a tree. The scan sees all writes that were sent before it.</summary>
    /// <returns>The tag of the scan's replies.</returns>
    public long Scan(HashTree tree, Incarnation? incarnation) => Begin(NewScan(incarnation), tree);

    /// <summary>Scans the buckets that <see cref="DeleteBuckets"/> deletes next, to subtract them from a tree.</summary>
    public void ScanDeleted(HashTree tree, GoneBuckets gone)
    {
        var ranges = RangesOf(gone, DataKeys.StatesOf, DataKeys.StatesOfOthers);
        Begin(NewScan(incarnation: null) with { Deleted = [.. ranges] }, tree);
    }

    /// <summary>Reads a page of the partition's key names from a position on; NamesRead follows.</summary>
    public void ReadNames(byte[]? from) => Send(new ReadNames(Owner, WriterId, partition, from));

    /// <summary>Returns null if the scan has ended or was canceled.</summary>
    public (StorageProtocol.Scan Request, HashTree Tree)? FindScan(long tag) =>
        _scans.TryGetValue(tag, out var scan) ? scan : null;

    public void EndScan(long tag) => _scans.Remove(tag);

    /// <summary>Durably deletes the states of dropped or emptied buckets; Committed follows.</summary>
    /// <param name="gone">The buckets.</param>
    /// <param name="hasIndexes">Whether to delete their entries in the name and leaf indexes too.</param>
    public void DeleteBuckets(GoneBuckets gone, bool hasIndexes)
    {
        List<(byte[] Begin, byte[] End)> ranges =
        [
            .. RangesOf(gone, DataKeys.StatesOf, DataKeys.StatesOfOthers),
            .. RangesOf(gone, DataKeys.PagesOf, DataKeys.PagesOfOthers),
            .. RangesOf(gone, DataKeys.DueOf, DataKeys.DueOfOthers),
        ];
        if (hasIndexes)
        {
            ranges.AddRange(RangesOf(gone, static (of, bucket) => DataKeys.NamesOf(of, bucket), DataKeys.NamesOfOthers));
            ranges.AddRange(RangesOf(gone, LeafIndex.Of, LeafIndex.OfOthers));
        }
        Send(
            DeletingTag = --_lastTag,
            [.. ranges.Select(range => new StorageProtocol.DataWrite(range.Begin, Value: null, range.End))], synced: true);
    }

    /// <summary>Saves the metadata and the hash tree for the next start; Committed follows.</summary>
    public void Close(Replica replica)
    {
        List<StorageProtocol.DataWrite> writes = [MetaRecord(replica.Meta)];

        // The record of a saved tree is its checkpoint, to which the next start adds the changes.
        if (TreeMark() is null)
        {
            // The trees of all partitions could use up the reserve of a full disk. The next start scans instead.
            ReadOnlyMemory<byte>? tree = null;
            if (replica.Tree.IsComplete && !context.Disk.IsFull) tree = SavedTree.BytesOf(replica.Tree);
            writes.Add(new StorageProtocol.DataWrite(DataKeys.Tree(partition), tree));
        }
        _unsynced.Clear();
        Send(ClosingTag = --_lastTag, [.. writes], synced: true);
    }

    private StorageProtocol.Scan NewScan(Incarnation? incarnation) => new(Owner, WriterId, --_lastTag, partition, incarnation);

    private long Begin(StorageProtocol.Scan scan, HashTree tree)
    {
        foreach (var (tag, _) in _scans.Where(earlier => scan.Supersedes(earlier.Value.Request)).ToList()) _scans.Remove(tag);
        _scans.Add(scan.Tag, (scan, tree));
        Send(scan);
        return scan.Tag;
    }

    /// <summary>Returns what the buckets have in one area of the partition.</summary>
    private IEnumerable<(byte[] Begin, byte[] End)> RangesOf(
        GoneBuckets gone, Func<PartitionId, BucketName, (byte[], byte[])> ofOne,
        Func<PartitionId, IReadOnlyList<BucketName>, IEnumerable<(byte[], byte[])>> ofOthers)
    {
        if (!gone.AllButThese) return gone.Names.Select(bucket => ofOne(partition, bucket));

        // The records of transactions may belong to buckets that remain.
        return ofOthers(partition, gone.Names.Add(TransactionKeys.Bucket).Sort());
    }

    private bool TryLoadCached(BucketKey name, out LoadResult result)
    {
        Span<byte> key = stackalloc byte[DataKeys.StateSize(name)];
        DataKeys.WriteState(key, partition, name);
        return context.Disk.TryLoad(key, out result);
    }

    private static bool IsOneSmallRecord(ReplicaEffect.Store store) =>
        store is { Pages: null, HasMoreInBatch: false, FallbackFor.Count: 0, Set: { IsEmpty: false, Cells.IsLarge: false } }
        && SiblingSetCodec.MaxSize(store.Set) <= StorageOutbox.MaxStateBytes;

    private IEnumerable<StorageProtocol.DataWrite> WritesOf(BucketKey name, PageBatch pages)
    {
        foreach (var (under, from, end) in pages.DeletedRanges)
            yield return new(Page(under, from), Value: null, Page(under, end));
        if (pages.BeginsStaging is { } staged)
            yield return new(DataKeys.StagingMark(partition, name), staged == name.Key ? [] : staged.Span.ToArray());
        if (pages.EndsStaging) yield return new(DataKeys.StagingMark(partition, name), Value: null);
        foreach (var (under, page, bytes) in pages.Pages)
            yield return new(Page(under, page), bytes is null ? default(ReadOnlyMemory<byte>?) : bytes);

        byte[] Page(Key under, long page) => DataKeys.Page(partition, name with { Key = under }, page);
    }

    /// <summary>Returns the write of a key's record, and the size that the record then has.</summary>
    private StorageProtocol.DataWrite RecordOf(ReplicaEffect.Store store, out int size)
    {
        var key = DataKeys.State(partition, store.Key);
        size = 0;
        if (store.Set.IsEmpty) return new StorageProtocol.DataWrite(key, Value: null);
        var mayPatch = store.Before is not null && Version7.PatchesRecords(context.Ring.Level);
        if (mayPatch && KeptValue.HeaderToPatch(store.Set, store.Before!, context.Options.PatchedFromBytes) is { } header)
        {
            var keptBytes = store.Set.Siblings[0].Value.Length;
            size = header.Length + keptBytes;
            return new StorageProtocol.DataWrite(key, ValuePatch.Encode(header, keptBytes)) { IsPatch = true };
        }

        var bytes = BytesOf(store.Set);
        size = bytes.Length;
        return new StorageProtocol.DataWrite(key, bytes);
    }

    private static ReadOnlyMemory<byte> BytesOf(SiblingSet set)
    {
        if (set.Encoded.Bytes is { IsEmpty: false } kept) return kept;
        var size = SiblingSetCodec.MaxSize(set);
        Invariant.Check(size <= Array.MaxLength);
        var bytes = new byte[(int)size];
        return bytes.AsMemory(0, SiblingSetCodec.Write(bytes, set));
    }

    private StorageProtocol.DataWrite DueRecord(DueKey entry, bool isPresent) =>
        new(DataKeys.Due(partition, entry), isPresent ? ReadOnlyMemory<byte>.Empty : default(ReadOnlyMemory<byte>?));

    private StorageProtocol.DataWrite MetaRecord(ReplicaMeta meta) => new(DataKeys.Meta(partition), ReplicaMetaCodec.Write(meta));

    /// <summary>Sends records without which the replica can neither delete keys nor follow the ring.</summary>
    private void Send(long tag, StorageProtocol.DataWrite[] writes, bool synced) =>
        Send(new StorageProtocol.Commit(TicketOf(tag, wantsLogged: false), writes, synced) { UsesReserve = true });

    private StorageProtocol.WriteTicket TicketOf(long tag, bool wantsLogged) =>
        new(Owner, WriterId, Generation, tag, wantsLogged);
}
