using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Listing;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Maintains a large partition's index of keys in scan order, so that a page of a listing does not read the whole partition. A
/// small partition has none. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) once the build has begun, a new key and its entry are written atomically; (2) the mark of completeness
/// follows all entries of the build, so a crash only repeats the build; (3) an entry may be stale, because a listing reads the
/// key's state; (4) there is no index below cluster version 4, because older releases would not maintain it.</para>
/// </summary>
/// <param name="context">The node's replica context.</param>
/// <param name="partition">The replica's partition.</param>
/// <param name="send">Sends a request to the storage actor.</param>
/// <param name="read">Requests the page of names that begins at a position; <see cref="OnRead"/> follows.</param>
/// <param name="write">Writes records in order with the stores, and calls back once they are stored.</param>
internal sealed class NameIndex(
    ReplicaContext context, PartitionId partition, Action<object> send, Action<byte[]?> read,
    Action<StorageProtocol.DataWrite[], Action> write)
{
    /// <summary>The most pages in which a partition without an index is listed.</summary>
    private const int MaxPages = 16;

    /// <summary>What was removed during the build, and may still be in its next page.</summary>
    private readonly HashSet<BucketKey> _removedKeys = [];
    private readonly List<GoneBuckets> _removedBuckets = [];
    private bool _isBuilding;

    /// <summary>Whether the build has begun.</summary>
    public bool IsMaintained { get; private set; }

    /// <summary>Whether every key has an entry that readers can see.</summary>
    public bool IsComplete { get; private set; }

    /// <param name="isComplete">The result of <see cref="NamePage.HasIndex"/>.</param>
    public void OnOpened(bool? isComplete)
    {
        IsMaintained = IsComplete = isComplete == true;
        EndBuild();
        if (isComplete is null) BuildIfLarge(long.MaxValue);
    }

    /// <summary>Begins the build if the partition needs an index. Call it when no store is waiting to be sent.</summary>
    public void BuildIfLarge(long keys)
    {
        if (IsMaintained || keys < context.Options.IndexedFromKeys || context.Ring.Level < ClusterVersion.V4) return;
        IsMaintained = true;
        _isBuilding = true;
        read(null);
    }

    /// <summary>Returns the write that must be in the same batch as a store, if any.</summary>
    public StorageProtocol.DataWrite? OnStore(ReplicaEffect.Store store)
    {
        if (!IsMaintained) return null;
        if (_isBuilding && store.Set.IsEmpty) _removedKeys.Add(store.Key);

        // A deleted key gets its entry again, because an empty database may have changed its placement.
        var hasEntry = store.Before is { IsEmpty: false } before && DueKey.Of(store.Key, before)?.Second != 0;
        if ((hasEntry && !store.Set.IsEmpty) || EntryOf(store.Key) is not { } entry) return null;
        return store.Set.IsEmpty ? new(entry, Value: null) : new StorageProtocol.DataWrite(entry, ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>Call it when the deletion of the buckets' keys and entries is sent to storage.</summary>
    public void OnBucketsDeleted(GoneBuckets gone)
    {
        if (_isBuilding) _removedBuckets.Add(gone);
    }

    /// <summary>Has a reader list a page of the partition, which has this many keys, and reply.</summary>
    public void List(ReplicaProtocol.ListReplica request, BucketDefinition bucket, long keys, long now, IActorRef replyTo)
    {
        // Without an index, each page scans the partition. It is then listed in few pages, however small the requested size.
        // That also holds for an indexed partition that has shrunk, because the other primaries may have no index.
        var max = IsComplete && keys >= context.Options.IndexedFromKeys
            ? request.Max
            : (int)Math.Clamp(keys / MaxPages, request.Max, WireLimits.MaxPage);
        send(new StorageProtocol.ListNames(replyTo, context.Self, request, bucket, max, now) { IsIndexed = IsComplete });
    }

    public void OnRead(NamesRead page)
    {
        if (page.Names is null)
        {
            EndBuild();
            return;
        }

        // A key is reaped or flushed after its name was read. Nothing would ever delete an entry that is written now. If the key
        // has been created again, that store has written its entry.
        var writes = page.Names.Where(name => !WasRemoved(name)).Select(EntryOf).OfType<byte[]>().ToList();
        if (page.Next is null)
        {
            writes.Add(DataKeys.NameIndexMark(partition));
            EndBuild();
        }

        // The next page is read after these writes, and so after the removals. Without writes, it is read at once.
        if (writes.Count > 0) ForgetRemovals();
        write([.. writes.Select(key => new StorageProtocol.DataWrite(key, ReadOnlyMemory<byte>.Empty))], () =>
        {
            if (page.Next is null) IsComplete = true;
            else read(page.Next);
        });
    }

    private bool WasRemoved(BucketKey name) =>
        _removedKeys.Contains(name) || _removedBuckets.Exists(gone => gone.Names.Contains(name.Bucket) != gone.AllButThese);

    private void EndBuild()
    {
        _isBuilding = false;
        ForgetRemovals();
    }

    private void ForgetRemovals()
    {
        _removedKeys.Clear();
        _removedBuckets.Clear();
    }

    /// <summary>Returns null if the bucket has been dropped, or has a new placement that puts the key elsewhere.</summary>
    private byte[]? EntryOf(BucketKey name) =>
        context.Ring.Buckets.Find(name.Bucket)?.TokenOf(name.Key) is { } token && context.Ring.PartitionOf(token) == partition
            ? DataKeys.Name(partition, name, token)
            : null;
}
