using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Counting;

/// <summary>
/// Counts a bucket's keys in a partition by scanning the disk. Recounts run one at a time and in parts, so that point reads can
/// run in between. Owned by a reader.
/// </summary>
internal sealed class Recounts(NodeDisk disk, IActorRef reader)
{
    private const int PieceKeys = 2048, PieceBytes = 1 << 20;

    private static readonly BucketName[] DatabasesByName = [.. Databases.Names.Order()];

    private readonly Queue<(AtSnapshot Job, KeyCount Count)> _jobs = new();
    private StoreIterator? _iterator;

    public void Add(AtSnapshot job)
    {
        _jobs.Enqueue((job, new KeyCount(job.Request.AsOf)));
        if (_jobs.Count == 1) reader.Tell(NextPiece.Instance);
    }

    public void ReadNextPiece()
    {
        if (!_jobs.TryPeek(out var first)) return;
        try
        {
            if (!TryReadPiece(first.Job, first.Count)) End(count: null);
            else if (!_iterator!.Valid) End(first.Count, first.Job.Request.For.Bucket.IsStrong ? default : Unused(first.Job));
        }
        catch (Exception e) when (e is StorageException or WireFormatException)
        {
            // After corruption or an I/O error, this primary reports no count.
            End(count: null);
        }
        if (_jobs.Count > 0) reader.Tell(NextPiece.Instance);
    }

    /// <summary>Fails all pending recounts when the reader stops, so that no requester keeps waiting.</summary>
    public void EndAll()
    {
        while (_jobs.Count > 0) End(count: null);
    }

    private bool TryReadPiece(AtSnapshot job, KeyCount count)
    {
        var (partition, bucket) = (job.Request.Partition, job.Request.For.Bucket);
        if (_iterator is null)
        {
            var prefix = bucket.IsStrong ? DataKeys.Registers(partition, bucket.Name) : DataKeys.States(partition, bucket.Name);
            _iterator = disk.Store.NewIterator(
                new IterateOptions { Prefix = prefix, Snapshot = job.Snapshot, FillCache = false });
            _iterator.SeekToFirst();
        }
        for (var (keys, bytes) = (0, 0); _iterator.Valid && keys < PieceKeys && bytes < PieceBytes; keys++, _iterator.Next())
        {
            if (Read(_iterator, bucket, out var name) is not { } counted) return false;
            count.Change(name.Key, before: default, counted, count.AsOf);
            bytes += _iterator.Value.Length;
        }
        return true;
    }

    private static CountedKey? Read(StoreIterator at, BucketDefinition bucket, out BucketKey name)
    {
        if (!(bucket.IsStrong
            ? DataKeys.TryReadRegister(at.Key, out _, out name)
            : DataKeys.TryReadState(at.Key, out _, out name)))
            return null;
        if (bucket.IsStrong)
            return CountedKey.Of(name.Key, WireCodec.DecodeRegister(at.Value.ToArray()).Since(bucket.CreatedAt).Value);
        return SiblingSetCodec.TryRead(at.Value.ToArray(), out var set) ? CountedKey.Of(name.Key, set, bucket.Conflicts) : null;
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

    private void End(KeyCount? count, DatabaseSet unused = default)
    {
        var (job, _) = _jobs.Dequeue();
        _iterator?.Dispose();
        _iterator = null;
        job.Snapshot.Dispose();
        job.Request.ReplyTo.Tell(new CountMessage.Recounted(job.Request.For, count, unused));
    }

    /// <summary>
    /// To the storage actor: counts the stored keys, after the sender's earlier writes. The reply is
    /// <see cref="CountMessage.Recounted"/>. Only the bucket of <paramref name="For"/> may be read; the rest belongs to the
    /// sender's thread.
    /// </summary>
    public sealed record Request(IActorRef ReplyTo, PartitionId Partition, MaintainedCount For, long AsOf) : ILocalMessage;

    public sealed record AtSnapshot(Request Request, StoreSnapshot Snapshot) : ILocalMessage;

    public sealed class NextPiece : ILocalMessage
    {
        public static readonly NextPiece Instance = new();
    }
}
