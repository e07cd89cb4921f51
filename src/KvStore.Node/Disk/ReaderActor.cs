using Akka.Actor;
using KvStore.Data;
using KvStore.Node.Counting;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// /user/kv/storage/reader-N: performs blocking disk reads for actors that must not block. Each partition is assigned to one
/// reader. Scans run one at a time and in parts, so that point reads can run in between. A child of the storage actor, on the
/// readers' dispatcher.
/// </summary>
internal sealed class ReaderActor : ReceiveActor
{
    private readonly NodeDisk _disk;
    private readonly OperationTimer _timer;
    private readonly Queue<ScanSnapshot> _scans = new();
    private readonly Recounts _recounts;
    private PartitionScan? _running;

    public ReaderActor(NodeDisk disk, OperationTimer timer)
    {
        (_disk, _timer) = (disk, timer);
        _recounts = new Recounts(disk, Self);
        Receive<StorageProtocol.Load>(load =>
            load.ReplyTo.Tell(new StorageProtocol.Loaded(load.WriterId, load.Name, _disk.Load(load.Key))));
        Receive<StorageProtocol.ReadRecord>(OnReadRecord);
        Receive<StorageProtocol.ListStates>(list => list.ReplyTo.Tell(PartitionListing.Read(_disk.Store, list)));
        Receive<StorageProtocol.ListDue>(list => list.ReplyTo.Tell(DueListing.Read(_disk.Store, list)));
        Receive<StorageProtocol.ListNames>(list => list.ReplyTo.Tell(new NameListing(list).Read(_disk.Store)));
        Receive<Open>(OnOpen);
        Receive<ScanSnapshot>(scan =>
        {
            _scans.Enqueue(scan);
            if (_running is null) Begin();
        });
        Receive<ContinueScan>(_ => OnContinueScan());
        Receive<Recounts.AtSnapshot>(_recounts.Add);
        Receive<Recounts.NextPiece>(_ => _recounts.ReadNextPiece());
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
            if (message is StorageProtocol.Load or StorageProtocol.ReadRecord) _timer.End();
        }
    }

    protected override void PostStop()
    {
        _running?.End();
        _recounts.EndAll();
        foreach (var scan in _scans) scan.Snapshot.Dispose();
    }

    private void OnReadRecord(StorageProtocol.ReadRecord read)
    {
        var isReadable = _disk.TryReadRecord(read.Key, mayWait: true, out var bytes) == RecordLookup.Done;
        read.ReplyTo.Tell(new StorageProtocol.RecordRead(read.WriterId, read.Name, bytes, isReadable));
    }

    private void OnOpen(Open open)
    {
        var request = open.Request;
        var bytes = Read(DataKeys.Meta(request.Partition));
        var meta = bytes is not null && ReplicaMetaCodec.TryRead(bytes, out var read) ? read : null;
        byte[]? counts = null;
        if (request.Counts is { } key && _disk.TryReadRecord(key, mayWait: true, out counts) != RecordLookup.Done) counts = [];
        request.ReplyTo.Tell(
            new StorageProtocol.ReplicaOpened(
                request.WriterId, open.Generation, meta, Read(DataKeys.Tree(request.Partition)), counts)
            {
                Floor = RegisterRecords.FloorOf(_disk, request.Partition),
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
            // Corruption or an I/O error. Null is safe: a replica without metadata is incomplete, and one without a tree
            // rebuilds it.
            return null;
        }
    }

    private void Begin()
    {
        if (!_scans.TryDequeue(out var next)) return;
        _running = new PartitionScan(_disk.Store, next.Snapshot, next.Request);
        Self.Tell(ContinueScan.Instance);
    }

    private void OnContinueScan()
    {
        if (_running is not { } scan) return;
        var piece = scan.Next();
        scan.Request.ReplyTo.Tell(piece);
        if (!piece.IsLast)
        {
            Self.Tell(ContinueScan.Instance);
            return;
        }
        scan.End();
        _running = null;
        Begin();
    }

    /// <summary>Reads a replica's initial state. The replica has no writes in flight.</summary>
    public sealed record Open(StorageProtocol.OpenReplica Request, long Generation) : ILocalMessage;

    /// <summary>Scans a partition at a snapshot.</summary>
    public sealed record ScanSnapshot(StorageProtocol.Scan Request, StoreSnapshot Snapshot) : ILocalMessage;

    private sealed class ContinueScan : ILocalMessage
    {
        public static readonly ContinueScan Instance = new();
    }
}
