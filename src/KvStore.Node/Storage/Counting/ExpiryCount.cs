using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Counting;

/// <summary>
/// Brings earlier totals up to date from the due index. It reads only the keys that have expired since, and the next ones that
/// will. Owned by a scanner, for one recount.
/// </summary>
internal sealed class ExpiryCount(LsmStore store, Recounts.AtSnapshot job, CountRecord earlier) : IRecount
{
    /// <summary>Each entry costs a random read.</summary>
    private const int PieceKeys = 256;

    private readonly StoreIterator _index = Open(store, job, earlier);
    private long _expired, _upcoming;

    public KeyCount Count { get; } = new(job.Request.AsOf) { Total = earlier.Total };

    public bool HasDueIndex => true;

    public RecountStep ReadPiece()
    {
        for (var keys = 0; _index.Valid; keys++, _index.Next())
        {
            if (keys == PieceKeys) return RecountStep.More;
            if (!DataKeys.TryReadDue(_index.Key, out var entry)) continue;
            if (_upcoming >= KeyCount.MaxMoments / 2 && DueKey.StartOf(entry.Second) is var horizon && horizon > Count.AsOf)
            {
                Count.LowerHorizon(horizon);
                return _expired + _upcoming <= earlier.Total.Expiring ? RecountStep.Done : RecountStep.Inconsistent;
            }
            if (!TryAdd(entry)) return RecountStep.Unreadable;
        }
        return _expired + _upcoming == earlier.Total.Expiring ? RecountStep.Done : RecountStep.Inconsistent;
    }

    public void End() => _index.Dispose();

    private static StoreIterator Open(LsmStore store, Recounts.AtSnapshot job, CountRecord earlier)
    {
        var (begin, end) = DataKeys.DueOf(job.Request.Partition, job.Request.For.Bucket.Name, DueKey.SecondOf(earlier.AsOf + 1));
        var index = store.NewIterator(
            new IterateOptions { LowerBound = begin, UpperBound = end, Snapshot = job.Snapshot, FillCache = false });
        try
        {
            index.SeekToFirst();
            return index;
        }
        catch (StorageException)
        {
            index.Dispose();
            throw;
        }
    }

    private bool TryAdd(DueKey entry)
    {
        if (store.Get(DataKeys.State(job.Request.Partition, entry.Key), job.Snapshot) is not { } bytes) return true;
        if (!SiblingSetCodec.TryRead(bytes, out var set)) return false;
        var counted = CountedKey.Of(entry.Key.Key, set, job.Request.For.Bucket.Conflicts);
        if (counted.ExpiresAt <= earlier.AsOf || DueKey.SecondOf(counted.ExpiresAt) != entry.Second) return true;
        Count.AddExpiry(entry.Key.Key, counted);
        if (counted.ExpiresAt <= Count.AsOf) _expired++;
        else _upcoming++;
        return true;
    }
}
