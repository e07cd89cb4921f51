using Akka.Actor;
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
    private readonly NodeDisk _disk;
    private readonly OperationTimer _timer;

    public ReaderActor(NodeDisk disk, OperationTimer timer)
    {
        (_disk, _timer) = (disk, timer);
        Receive<StorageProtocol.Load>(load =>
            load.ReplyTo.Tell(new StorageProtocol.Loaded(load.WriterId, load.Name, _disk.Load(load.Key))));
        Receive<StorageProtocol.ReadRecord>(OnReadRecord);
        Receive<Open>(OnOpen);
        Receive<DiskJob>(job => job.Step(disk, Self));
    }

    public static Props Props(NodeDisk disk, OperationTimer timer) => LocalProps.Of(() => new ReaderActor(disk, timer));

    /// <summary>Ends the timing of a single-key read, which the storage actor began, even if the read fails.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        finally
        {
            if (message is StorageProtocol.Load or StorageProtocol.ReadRecord or DiskJob) _timer.End();
        }
    }

    private void OnReadRecord(StorageProtocol.ReadRecord read)
    {
        var isReadable = _disk.TryReadRecord(read.Key, mayWait: true, out var bytes) == RecordLookup.Done;
        read.ReplyTo.Tell(new StorageProtocol.RecordRead(read.WriterId, read.Name, bytes, isReadable));
    }

    private void OnOpen(Open open)
    {
        var request = open.Request;
        var metaLookup = _disk.TryReadRecord(DataKeys.Meta(request.Partition), mayWait: true, out var bytes);
        if (_disk.TryReadRecord(DataKeys.Lost(request.Partition), mayWait: true, out var lost) != RecordLookup.Done) lost = [];
        var meta = bytes is not null && ReplicaMetaCodec.TryRead(bytes, out var read) ? read : null;
        byte[]? counts = null;
        if (request.Counts is { } key && _disk.TryReadRecord(key, mayWait: true, out counts) != RecordLookup.Done) counts = [];
        var tree = Read(DataKeys.Tree(request.Partition));
        var savedTree = SavedTree.Read(_disk.Store, request.Partition, tree, out var hasSavedTreeRecords);
        request.ReplyTo.Tell(
            new StorageProtocol.ReplicaOpened(request.WriterId, open.Generation, meta, tree, counts)
            {
                SavedTree = savedTree,
                HasSavedTreeRecords = hasSavedTreeRecords,
                IsDueIndexComplete = Read(DataKeys.DueIndexMark(request.Partition)) is not null,
                IsMetaUnreadable = metaLookup != RecordLookup.Done,
                Lost = lost is null ? null : LostRange.Read(lost),
                Totals = CountRecords.Read(_disk.Store, request.Partition),
                Indexes = NamePage.StateOfIndexes(_disk.Store, request.Partition),
                Floor = RegisterRecords.FloorOf(_disk, request.Partition),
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

    /// <summary>Reads a replica's initial state. The replica has no writes in flight.</summary>
    public sealed record Open(StorageProtocol.OpenReplica Request, long Generation) : ILocalMessage;
}
