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

    private readonly IActorRef[] _readers, _scanners;
    private readonly IActorRef _installer;

    public DiskReaders(NodeDisk disk, IActorContext parent)
    {
        Timers = [.. Enumerable.Range(0, disk.Settings.Readers).Select(_ => new OperationTimer(parent.System.Scheduler))];
        _readers = [.. Timers.Select((timer, i) =>
            parent.ActorOf(ReaderActor.Props(disk, timer).WithDispatcher(StorageSettings.ReaderDispatcher), $"reader-{i + 1}"))];
        _scanners = [.. Enumerable.Range(1, disk.Settings.Readers).Select(number =>
            parent.ActorOf(ScannerActor.Props(disk).WithDispatcher(StorageSettings.ScanDispatcher), $"scanner-{number}"))];
        _installer = parent.ActorOf(ScannerActor.Props(disk).WithDispatcher(StorageSettings.ImageDispatcher), "installer");
    }

    public OperationTimer[] Timers { get; }

    /// <summary>Returns the partition of a read that may overtake writes, and null for any other message.</summary>
    public static PartitionId? PartitionOf(object message) => message switch
    {
        StorageProtocol.ReadRecord read => read.Partition,
        DiskJob { MayOvertakeWrites: true } job => job.Partition,
        _ => null,
    };

    public IActorRef ReaderOf(int partition) => _readers[partition % _readers.Length];

    public IActorRef ScannerOf(int partition) => _scanners[partition % _scanners.Length];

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
        var scans = read is DiskJob { Scans: true };
        if (!scans) Timers[partition.Value % _readers.Length].Begin();
        (scans ? ScannerOf(partition.Value) : ReaderOf(partition.Value)).Tell(read, ActorRefs.NoSender);
    }
}
