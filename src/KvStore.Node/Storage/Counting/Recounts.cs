using Akka.Actor;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Counting;

/// <summary>
/// Counts a bucket's keys in a partition from the disk: by an <see cref="ExpiryCount"/> if there are earlier totals, and
/// otherwise, or if that fails, by a <see cref="FullCount"/>. Recounts run one at a time and in parts. Owned by a scanner.
/// </summary>
internal sealed class Recounts(NodeDisk disk, IActorRef scanner)
{
    private readonly Queue<AtSnapshot> _jobs = new();
    private IRecount? _running;

    public void Add(AtSnapshot job)
    {
        _jobs.Enqueue(job);
        if (_jobs.Count == 1) scanner.Tell(NextPiece.Instance);
    }

    public void ReadNextPiece()
    {
        if (!_jobs.TryPeek(out var job)) return;
        var step = ReadPiece(job);
        if (step == RecountStep.Done) End(_running, Unused(job));
        else if (step != RecountStep.More && _running is FullCount) End(result: null);
        else if (step != RecountStep.More)
        {
            _running?.End();
            _running = new FullCount(disk.Store, job);
        }
        if (_jobs.Count > 0) scanner.Tell(NextPiece.Instance);
    }

    /// <summary>Fails all pending recounts when the scanner stops, so that no requester keeps waiting.</summary>
    public void EndAll()
    {
        while (_jobs.Count > 0) End(result: null);
    }

    private RecountStep ReadPiece(AtSnapshot job)
    {
        try
        {
            _running ??=
                job.Request.Earlier is { } earlier ? new ExpiryCount(disk.Store, job, earlier) : new FullCount(disk.Store, job);
            return _running.ReadPiece();
        }
        catch (Exception e) when (e is StorageException or WireFormatException)
        {
            return RecountStep.Unreadable;
        }
    }

    /// <summary>Returns the other buckets that have no state in the partition, which saves each of them a recount.</summary>
    private List<BucketName> Unused(AtSnapshot job)
    {
        var partition = job.Request.Partition;
        List<BucketName> unused = [];
        if (job.Request.Others.Count == 0) return unused;
        try
        {
            using var states = disk.Store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(partition), Snapshot = job.Snapshot, FillCache = false });
            states.Seek(DataKeys.States(partition, job.Request.Others[0]));
            foreach (var bucket in job.Request.Others)
            {
                var prefix = DataKeys.States(partition, bucket);
                if (states.Valid && states.Key.SequenceCompareTo(prefix) < 0) states.Seek(prefix);
                if (!states.Valid || !states.Key.StartsWith(prefix)) unused.Add(bucket);
            }
        }
        catch (StorageException)
        {
            // Damage in another bucket does not affect this bucket's count.
        }
        return unused;
    }

    private void End(IRecount? result, List<BucketName>? unused = null)
    {
        var job = _jobs.Dequeue();
        job.Request.ReplyTo.Tell(new CountMessage.Recounted(job.Request.For, result?.Count)
        {
            Unused = unused ?? [],
            HasDueIndex = result?.HasDueIndex == true,
        });
        _running?.End();
        _running = null;
        job.Snapshot.Dispose();
    }

    /// <summary>
    /// To the storage actor: counts the stored keys, after the sender's earlier writes. The reply is
    /// <see cref="CountMessage.Recounted"/>. Only the bucket of <paramref name="For"/> may be read; the rest belongs to the
    /// sender's thread.
    /// </summary>
    public sealed record Request(IActorRef ReplyTo, PartitionId Partition, MaintainedCount For, long AsOf) : ILocalMessage
    {
        /// <summary>The totals of the same keys at an earlier time, if the due index can bring them up to date.</summary>
        public CountRecord? Earlier { get; init; }

        /// <summary>The other buckets that have no count yet, sorted by name.</summary>
        public IReadOnlyList<BucketName> Others { get; init; } = [];
    }

    public sealed record AtSnapshot(Request Request, StoreSnapshot Snapshot) : ILocalMessage;

    public sealed class NextPiece : ILocalMessage
    {
        public static readonly NextPiece Instance = new();
    }
}
