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
/// <param name="disk">Receives the writes.</param>
/// <param name="write">Writes records in order with the stores, and calls back once they are stored.</param>
internal sealed class NameIndex(
    ReplicaContext context, PartitionId partition, ReplicaDisk disk, Action<StorageProtocol.DataWrite[], Action> write)
{
    /// <summary>The most pages in which a partition without an index is listed.</summary>
    private const int MaxPages = 16;

    /// <summary>Whether the build has begun.</summary>
    public bool IsMaintained { get; private set; }

    /// <summary>Whether every key has an entry that readers can see.</summary>
    public bool IsComplete { get; private set; }

    /// <param name="isComplete">The result of <see cref="NamePage.HasIndex"/>.</param>
    public void OnOpened(bool? isComplete)
    {
        IsMaintained = IsComplete = isComplete == true;
        if (isComplete is null) BuildIfLarge(long.MaxValue);
    }

    /// <summary>Begins the build if the partition needs an index. Call it when no store is waiting to be sent.</summary>
    public void BuildIfLarge(long keys)
    {
        if (IsMaintained || keys < context.Options.IndexedFromKeys || context.Ring.Level < ClusterVersion.V4) return;
        IsMaintained = true;
        Read(from: null);
    }

    /// <summary>Returns the write that must be in the same batch as a store, if any.</summary>
    public StorageProtocol.DataWrite? OnStore(ReplicaEffect.Store store)
    {
        if (!IsMaintained) return null;
        // A deleted key gets its entry again, because an empty database may have changed its placement.
        var hasEntry = store.Before is { IsEmpty: false } before && DueKey.Of(store.Key, before)?.Second != 0;
        if ((hasEntry && !store.Set.IsEmpty) || EntryOf(store.Key) is not { } entry) return null;
        return store.Set.IsEmpty ? new(entry, Value: null) : new StorageProtocol.DataWrite(entry, ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>Has a reader list a page of the partition, which has this many keys, and reply.</summary>
    public void List(ReplicaProtocol.ListReplica request, BucketDefinition bucket, long keys, long now, IActorRef replyTo)
    {
        // Without an index, each page scans the partition. It is then listed in few pages, however small the requested size.
        // That also holds for an indexed partition that has shrunk, because the other primaries may have no index.
        var max = IsComplete && keys >= context.Options.IndexedFromKeys
            ? request.Max
            : (int)Math.Clamp(keys / MaxPages, request.Max, WireLimits.MaxPage);
        disk.Send(new StorageProtocol.ListNames(replyTo, context.Self, request, bucket, max, now) { IsIndexed = IsComplete });
    }

    public void OnRead(NamesRead page)
    {
        if (page.Names is null) return;
        var writes = page.Names.Select(EntryOf).OfType<byte[]>().ToList();
        if (page.Next is null) writes.Add(DataKeys.NameIndexMark(partition));
        write([.. writes.Select(key => new StorageProtocol.DataWrite(key, ReadOnlyMemory<byte>.Empty))], () =>
        {
            if (page.Next is null) IsComplete = true;
            else Read(page.Next);
        });
    }

    private void Read(byte[]? from) => disk.Send(new ReadNames(disk.Owner, disk.WriterId, partition, from));

    /// <summary>Returns null if the bucket has been dropped, or has a new placement that puts the key elsewhere.</summary>
    private byte[]? EntryOf(BucketKey name) =>
        context.Ring.Buckets.Find(name.Bucket)?.TokenOf(name.Key) is { } token && context.Ring.PartitionOf(token) == partition
            ? DataKeys.Name(partition, name, token)
            : null;
}
