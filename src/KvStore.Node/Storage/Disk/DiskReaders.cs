using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Settings;

namespace KvStore.Node.Disk;

/// <summary>
/// The readers and scanners of one instance of the <see cref="StorageActor"/>. Shards use them directly for reads that need not
/// follow a write. Thread-safe.
/// </summary>
internal sealed class DiskReaders
{
    /// <summary>The first load of a batch waits for the last.</summary>
    private const int MaxLoads = 64;

    private readonly IActorRef[] _readers, _queryScanners, _backgroundScanners;
    private readonly IActorRef _installer;

    public DiskReaders(NodeDisk disk, IActorContext parent)
    {
        Timers = [.. Enumerable.Range(0, disk.Settings.Readers).Select(_ => new OperationTimer(parent.System.Scheduler))];
        _readers = [.. Timers.Select((timer, i) =>
            parent.ActorOf(ReaderActor.Props(disk, timer).WithDispatcher(StorageSettings.ReaderDispatcher), $"reader-{i + 1}"))];
        _queryScanners = StartScanners("query", StorageSettings.QueryDispatcher);
        _backgroundScanners = StartScanners("scanner", StorageSettings.ScanDispatcher);
        _installer = parent.ActorOf(ScannerActor.Props(disk).WithDispatcher(StorageSettings.ImageDispatcher), "installer");

        IActorRef[] StartScanners(string name, string dispatcher) => [.. Enumerable.Range(1, disk.Settings.Readers)
            .Select(number => parent.ActorOf(ScannerActor.Props(disk).WithDispatcher(dispatcher), $"{name}-{number}"))];
    }

    public OperationTimer[] Timers { get; }

    /// <summary>Returns the partition of a read that may overtake writes, and null for any other message.</summary>
    public static PartitionId? PartitionOf(object message) =>
        message is DiskJob { MayOvertakeWrites: true } job ? job.Partition : null;

    public IActorRef ReaderOf(int partition) => _readers[partition % _readers.Length];

    /// <summary>Returns the scanner for work that no client waits for.</summary>
    public IActorRef ScannerOf(int partition) => _backgroundScanners[partition % _backgroundScanners.Length];

    /// <summary>Returns the scanner for work that a client may wait for. It never waits behind a move or a repair.</summary>
    public IActorRef QueryScannerOf(int partition) => _queryScanners[partition % _queryScanners.Length];

    /// <summary>Passes loads on, with one message for each reader.</summary>
    public void Start(IEnumerable<StorageProtocol.Load> loads)
    {
        foreach (var ofReader in loads.GroupBy(load => load.Partition.Value % _readers.Length))
        {
            foreach (var batch in ofReader.Chunk(MaxLoads)) Start(batch[0].Partition, new ReaderActor.LoadAll(batch));
        }
    }

    /// <summary>Passes a read on. That of a single key is timed from here, because it may wait behind others.</summary>
    public void Start(PartitionId partition, object read)
    {
        if (read is DiskJob { ReplacesFiles: true })
        {
            _installer.Tell(read, ActorRefs.NoSender);
            return;
        }
        if (read is DiskJob { Scans: true } job)
        {
            var scanner = job.IsBackground ? ScannerOf(partition.Value) : QueryScannerOf(partition.Value);
            scanner.Tell(job, ActorRefs.NoSender);
            return;
        }
        Timers[partition.Value % _readers.Length].Begin();
        ReaderOf(partition.Value).Tell(read, ActorRefs.NoSender);
    }
}
