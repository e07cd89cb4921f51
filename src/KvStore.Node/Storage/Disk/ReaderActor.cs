using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Counting;
using KvStore.Node.Listing;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// /user/kv/storage/reader-N: reads single records from disk for actors that must not block. Each partition is assigned to one
/// reader. A child of the storage actor, on the readers' dispatcher.
/// </summary>
internal sealed class ReaderActor : ReceiveActor
{
    /// <summary>The states that wait for the rest of their batch are not charged to any request.</summary>
    private const int MaxUnsentBytes = 1 << 20;

    private readonly NodeDisk _disk;
    private readonly OperationTimer _timer;
    private readonly MessageBatcher _replies = new();

    public ReaderActor(NodeDisk disk, OperationTimer timer)
    {
        _disk = disk;
        _timer = timer;
        Receive<LoadAll>(batch => OnLoad(batch.Loads));
        Receive<Open>(OnOpen);
        Receive<DiskJob>(job => job.Step(disk, Self));
    }

    public static Props Props(NodeDisk disk, OperationTimer timer) => LocalProps.Of(() => new ReaderActor(disk, timer));

    /// <summary>Ends the timing of a read, which <see cref="DiskReaders"/> began, even if the read fails.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        finally
        {
            if (message is LoadAll or DiskJob) _timer.End();
        }
    }

    /// <summary>
    /// The disk serves the reads together, so this thread waits about once. The replies arrive together too, so the requests
    /// remain a batch: they share their messages to other nodes, and their sync.
    /// </summary>
    private void OnLoad(StorageProtocol.Load[] loads)
    {
        foreach (var load in loads.AsSpan(1)) _disk.Prefetch(load.Key);
        var unsentBytes = 0L;
        foreach (var load in loads)
        {
            var result = _disk.Load(load.Key);
            _replies.Tell(load.ReplyTo, new StorageProtocol.Loaded(load.WriterId, load.Name, result), Self);
            unsentBytes += result.Set is { } state ? SiblingSetCodec.MaxSize(state) : 0;
            if (unsentBytes < MaxUnsentBytes) continue;
            _replies.Flush();
            unsentBytes = 0;
        }
        _replies.Flush();
    }

    private void OnOpen(Open open)
    {
        var request = open.Request;
        var metaLookup = _disk.TryReadRecord(DataKeys.Meta(request.Partition), mayWait: true, out var bytes);
        if (_disk.TryReadRecord(DataKeys.Lost(request.Partition), mayWait: true, out var lost) != RecordLookup.Done) lost = [];
        var meta = bytes is not null && ReplicaMetaCodec.TryRead(bytes, out var read) ? read : null;
        byte[]? counts = null;
        if (request.Counts is { } key && _disk.TryReadRecord(key, mayWait: true, out counts) != RecordLookup.Done) counts = [];
        var imageLookup = _disk.TryReadRecord(DataKeys.Image(request.Partition), mayWait: true, out var image);
        var tree = Read(DataKeys.Tree(request.Partition));
        var savedTree = SavedTree.Read(_disk.Store, request.Partition, tree, out var hasSavedTreeRecords);
        request.ReplyTo.Tell(
            new StorageProtocol.ReplicaOpened(request.WriterId, open.Generation, meta, tree, counts)
            {
                SavedTree = savedTree,
                HasSavedTreeRecords = hasSavedTreeRecords,
                IsDueIndexComplete = Read(DataKeys.DueIndexMark(request.Partition)) is not null,
                Image = image is null ? null : ImageMark.Read(image),
                IsImageUnreadable = imageLookup != RecordLookup.Done,
                IsMetaUnreadable = metaLookup != RecordLookup.Done,
                Lost = lost is null ? null : LostRange.Read(lost),
                Totals = CountRecords.Read(_disk.Store, request.Partition),
                Indexes = NamePage.StateOfIndexes(_disk.Store, request.Partition),
                Reservations = StoredReservations.In(_disk.Store, request.Partition),
                StagedPageDeletes = [.. StagedPages.LeftIn(_disk.Store, request.Partition)
                    .Select(left => new StorageProtocol.DataWrite(left.Begin, Value: null, left.End))],
            });
    }

    private byte[]? Read(byte[] key)
    {
        try
        {
            return _disk.Store.Get(key);
        }
        catch (StorageException)
        {
            // Corruption or an I/O error. Null is safe: a replica rebuilds what it does not find.
            return null;
        }
    }

    /// <summary>The loads of one pass of a shard: at least one.</summary>
    public sealed record LoadAll(StorageProtocol.Load[] Loads) : ILocalMessage;

    /// <summary>Reads a replica's initial state. The replica has no writes in flight.</summary>
    public sealed record Open(StorageProtocol.OpenReplica Request, long Generation) : ILocalMessage;
}
