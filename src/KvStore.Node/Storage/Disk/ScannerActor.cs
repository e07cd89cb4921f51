using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Counting;
using KvStore.Node.Listing;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// /user/kv/storage/query-N and scanner-N: reads ranges of keys, for clients or in the background. Each kind has its own threads,
/// so that reads of single keys never wait behind it. Each partition is assigned to one scanner of each kind. Scans for hash
/// trees run one at a time, in parts. They and all other work that no client waits for are paced by <see cref="BackgroundPace"/>.
/// A child of the storage actor.
/// </summary>
internal sealed class ScannerActor : ReceiveActor
{
    private readonly NodeDisk _disk;
    private readonly List<ScanSnapshot> _scans = [];
    private readonly Recounts _recounts;
    private PartitionScan? _running;

    public ScannerActor(NodeDisk disk)
    {
        _disk = disk;
        _recounts = new Recounts(disk, Self);
        Receive<StorageProtocol.ListStates>(list => TellPaced(list.ReplyTo, PartitionListing.Read(disk.Store, list)));
        Receive<StorageProtocol.ListDue>(list => TellPaced(list.ReplyTo, DueListing.Read(disk.Store, list)));
        Receive<ReadNames>(read => TellPaced(read.ReplyTo, NamePage.Read(disk.Store, read)));
        Receive<StorageProtocol.ListNames>(list => list.ReplyTo.Tell(new NameListing(list).Read(disk.Store)));
        Receive<DiskJob>(job => job.Step(disk, Self));
        Receive<ScanSnapshot>(OnScan);
        // A restart or a canceled scan leaves a pending message behind.
        Receive<ContinueScan>(next => OnContinueScan(next.Scan), next => next.Scan == _running);
        Receive<Recounts.AtSnapshot>(_recounts.Add);
        Receive<Recounts.NextPiece>(_ => _recounts.ReadNextPiece());
    }

    public static Props Props(NodeDisk disk) => LocalProps.Of(() => new ScannerActor(disk));

    protected override void PostStop()
    {
        _running?.End();
        _recounts.EndAll();
        foreach (var scan in _scans) scan.Snapshot.Dispose();
    }

    private void OnScan(ScanSnapshot scan)
    {
        foreach (var earlier in _scans.FindAll(earlier => scan.Request.Supersedes(earlier.Request)))
        {
            earlier.Snapshot.Dispose();
            _scans.Remove(earlier);
        }
        _scans.Add(scan);
        if (_running is null || scan.Request.Supersedes(_running.Request)) BeginNext();
    }

    private void BeginNext()
    {
        _running?.End();
        _running = null;
        if (_scans is not [var next, ..]) return;
        _scans.RemoveAt(0);
        _running = new PartitionScan(_disk.Store, next.Snapshot, next.Request);
        Self.Tell(new ContinueScan(_running));
    }

    private void OnContinueScan(PartitionScan scan)
    {
        var (piece, bytes) = scan.Next();
        scan.Request.ReplyTo.Tell(piece);
        if (!piece.IsLast)
        {
            TellPaced(Self, (new ContinueScan(scan), bytes));
            return;
        }
        _disk.Pace.Take(PacedWork.Scan, bytes);
        BeginNext();
    }

    /// <summary>Delays the message that leads to the next part of the work.</summary>
    private void TellPaced(IActorRef recipient, (object Message, long BytesRead) step)
    {
        var delay = _disk.Pace.Take(PacedWork.Scan, step.BytesRead);
        if (delay == TimeSpan.Zero) recipient.Tell(step.Message);
        else Context.System.Scheduler.ScheduleTellOnce(delay, recipient, step.Message, Self);
    }

    /// <summary>Scans a partition at a snapshot.</summary>
    public sealed record ScanSnapshot(StorageProtocol.Scan Request, StoreSnapshot Snapshot) : ILocalMessage;

    private sealed record ContinueScan(PartitionScan Scan) : ILocalMessage;
}
