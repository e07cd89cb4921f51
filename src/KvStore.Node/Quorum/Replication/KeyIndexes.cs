using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Listing;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Maintains the two indexes of a large partition's keys. The name index is in scan order, so that a page of a listing does not
/// read the whole partition. The <see cref="LeafIndex"/> does the same for an exchange. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) once the build has begun, a state and its entries are written atomically; (2) the mark of completeness
/// follows all entries of the build, so a crash only repeats the build; (3) a <see cref="NameEntry"/> with a value agrees with
/// the state, and one without may be stale.</para>
/// </summary>
/// <param name="context">The node's replica context.</param>
/// <param name="partition">The replica's partition.</param>
/// <param name="send">Sends a request to the storage actor.</param>
/// <param name="read">Requests the page of names that begins at a position; <see cref="OnRead"/> follows.</param>
/// <param name="write">Writes records in order with the stores, and calls back with whether they are stored.</param>
internal sealed class KeyIndexes(
    ReplicaContext context, PartitionId partition, Action<object> send, Action<byte[]?> read,
    Action<StorageProtocol.DataWrite[], Action<bool>> write)
{
    /// <summary>The most pages in which a partition without an index is listed.</summary>
    private const int MaxPages = 16;

    /// <summary>What was changed during the build, and may be outdated in its next page.</summary>
    private readonly HashSet<BucketKey> _changedKeys = [];
    private readonly List<GoneBuckets> _removedBuckets = [];

    /// <summary>Whether a build has begun or is not needed. One that meets damage is repeated only after the healing.</summary>
    private bool _isAttempted;
    private IndexState _state;
    private bool _isBuilding;

    /// <summary>Whether the build has begun.</summary>
    public bool IsMaintained => _state != IndexState.None;

    /// <summary>Whether every key has an entry in the name index that readers can see.</summary>
    public bool HasAllNames => _state >= IndexState.NamesOnly;

    /// <summary>The same for the leaf index.</summary>
    public bool HasAllLeaves => _state == IndexState.Complete;

    public void OnOpened(IndexState stored)
    {
        _state = stored;
        _isAttempted = stored == IndexState.Complete;
        EndBuild();
        if (stored == IndexState.Partial) Build();
    }

    /// <summary>
    /// Begins a build, unless the indexes are complete or the disk is full. Call it when no store is waiting to be sent.
    /// </summary>
    public void Build()
    {
        if (_isAttempted || _isBuilding || context.Disk.IsFull) return;
        _isAttempted = true;
        if (_state == IndexState.None) _state = IndexState.Partial;
        _isBuilding = true;
        read(null);
    }

    /// <summary>Adds the writes that must be in the same batch as a store.</summary>
    public void OnStore(ReplicaEffect.Store store, List<StorageProtocol.DataWrite> writes)
    {
        if (!IsMaintained) return;
        if (_isBuilding) _changedKeys.Add(store.Key);
        if (store.Set.IsEmpty)
        {
            if (NameKeyOf(store.Key) is { } key) writes.Add(new(key, Value: null));
            writes.Add(new(LeafIndex.Entry(partition, store.Key), Value: null));
            return;
        }

        // The build skips a key that has changed, so the store must write its entries.
        var entry = NameEntry.Of(store.Set);
        if (_isBuilding || store.Before is not { IsEmpty: false } before) AddEntries(store.Key, entry, writes);
        else if (ChangesName(store.Key, before, entry)) AddName(store.Key, entry, writes);
    }

    /// <summary>Call it when the deletion of the buckets' keys and entries is sent to storage.</summary>
    public void OnBucketsDeleted(GoneBuckets gone)
    {
        if (_isBuilding) _removedBuckets.Add(gone);
    }

    /// <summary>Has a reader list a page of the partition, and reply.</summary>
    public void List(ReplicaProtocol.ListReplica request, BucketDefinition bucket, PartitionSize size, long now, IActorRef to)
    {
        // Without an index, each page scans the partition. It is then listed in few pages, however small the requested size.
        // That also holds for an indexed partition that has shrunk, because the other primaries may have no index.
        var max = HasAllNames && size.IsLarge
            ? request.Max
            : (int)Math.Clamp(size.Keys / MaxPages, request.Max, WireLimits.MaxPage);
        send(new StorageProtocol.ListNames(to, context.Self, request, bucket, max, now) { IsIndexed = HasAllNames });
    }

    public void OnRead(NamesRead page)
    {
        if (page.Names is null)
        {
            EndBuild();
            return;
        }

        // A key is changed, reaped or flushed after it was read. An entry that is written now would be wrong forever.
        var writes = new List<StorageProtocol.DataWrite>();
        foreach (var (name, entry) in page.Names.Where(key => !WasChanged(key.Name))) AddEntries(name, entry, writes);
        if (page.Next is null)
        {
            writes.Add(new(DataKeys.NameIndexMark(partition), NameEntry.IndexMark));
            EndBuild();
        }

        // The next page is read after these writes, and so after the changes. Without writes, it is read at once.
        if (writes.Count > 0) ForgetChanges();
        write([.. writes], isStored =>
        {
            if (!isStored) PostponeBuild();
            else if (page.Next is null) _state = IndexState.Complete;
            else read(page.Next);
        });
    }

    /// <summary>The next <see cref="Build"/> with space on the disk begins again.</summary>
    private void PostponeBuild()
    {
        EndBuild();
        _isAttempted = false;
    }

    private static bool ChangesName(BucketKey name, SiblingSet before, NameEntry entry)
    {
        // A deleted key gets its entry again, because an empty database may have changed its placement.
        var wasDeleted = DueKey.Of(name, before)?.Second == 0;
        return wasDeleted || NameEntry.Of(before) != entry;
    }

    private void AddEntries(BucketKey name, NameEntry entry, List<StorageProtocol.DataWrite> writes)
    {
        AddName(name, entry, writes);
        writes.Add(new(LeafIndex.Entry(partition, name), ReadOnlyMemory<byte>.Empty));
    }

    private void AddName(BucketKey name, NameEntry entry, List<StorageProtocol.DataWrite> writes)
    {
        if (NameKeyOf(name) is { } key) writes.Add(new(key, entry.ToBytes()));
    }

    private bool WasChanged(BucketKey name) =>
        _changedKeys.Contains(name) || _removedBuckets.Exists(gone => gone.Includes(name.Bucket));

    private void EndBuild()
    {
        _isBuilding = false;
        ForgetChanges();
    }

    private void ForgetChanges()
    {
        _changedKeys.Clear();
        _removedBuckets.Clear();
    }

    /// <summary>Returns null if the bucket has been dropped, or has a new placement that puts the key elsewhere.</summary>
    private byte[]? NameKeyOf(BucketKey name) =>
        context.Ring.Buckets.Find(name.Bucket)?.TokenOf(name.Key) is { } token && context.Ring.PartitionOf(token) == partition
            ? DataKeys.Name(partition, name, token)
            : null;
}

/// <summary>The size of a replica's partition, which decides whether it is scanned or indexed.</summary>
/// <param name="Keys">The number of keys, including tombstones.</param>
/// <param name="Bytes">The size of the keys and values that are counted.</param>
/// <param name="IsLarge">See <see cref="Core.Replication.ReplicaOptions.IsLarge"/>.</param>
internal readonly record struct PartitionSize(long Keys, long Bytes, bool IsLarge);
