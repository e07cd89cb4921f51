using Akka.Actor;
using KvStore.Core.Buckets;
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
    private static readonly BucketName[] DatabasesByName = [.. Databases.Names.Order()];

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

    /// <summary>
    /// Returns the databases that have no state in the partition. This usually takes one seek, and saves each of them a recount.
    /// </summary>
    private DatabaseSet Unused(AtSnapshot job)
    {
        var (partition, unused) = (job.Request.Partition, default(DatabaseSet));
        try
        {
            using var states = disk.Store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(partition), Snapshot = job.Snapshot, FillCache = false });
            states.Seek(DataKeys.States(partition, DatabasesByName[0]));
            foreach (var database in DatabasesByName)
            {
                var prefix = DataKeys.States(partition, database);
                if (states.Valid && states.Key.SequenceCompareTo(prefix) < 0) states.Seek(prefix);
                if (!states.Valid || !states.Key.StartsWith(prefix)) unused = unused.With(database);
            }
        }
        catch (StorageException)
        {
            // Damage in another bucket does not affect this bucket's count.
        }
        return unused;
    }

    private void End(IRecount? result, DatabaseSet unused = default)
    {
        var job = _jobs.Dequeue();
        job.Request.ReplyTo.Tell(
            new CountMessage.Recounted(job.Request.For, result?.Count, unused) { HasDueIndex = result?.HasDueIndex == true });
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
    }

    public sealed record AtSnapshot(Request Request, StoreSnapshot Snapshot) : ILocalMessage;

    public sealed class NextPiece : ILocalMessage
    {
        public static readonly NextPiece Instance = new();
    }
}
