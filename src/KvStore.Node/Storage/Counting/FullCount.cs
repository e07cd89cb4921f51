using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Counting;

/// <summary>Counts a bucket's keys by reading all of them. Owned by a scanner, for one recount.</summary>
internal sealed class FullCount(LsmStore store, Recounts.AtSnapshot job) : IRecount
{
    private const int PieceKeys = 2048, PieceBytes = 1 << 20;

    private StoreIterator? _keys;

    public KeyCount Count { get; } = new(job.Request.AsOf);

    public bool HasDueIndex { get; private set; } = true;

    public RecountStep ReadPiece()
    {
        var partition = job.Request.Partition;
        var bucket = job.Request.For.Bucket;
        if (_keys is null)
        {
            var prefix = DataKeys.States(partition, bucket.Name);
            _keys = store.NewIterator(new IterateOptions { Prefix = prefix, Snapshot = job.Snapshot, FillCache = false });
            _keys.SeekToFirst();
        }
        var bytes = 0;
        for (var keys = 0; _keys.Valid && keys < PieceKeys && bytes < PieceBytes; keys++, _keys.Next())
        {
            if (ReadState(_keys, out var name) is not { } counted) return RecountStep.Unreadable;
            Count.Change(name.Key, before: default, counted, Count.AsOf);
            bytes += _keys.Value.Length;
        }
        return _keys.Valid ? RecountStep.More : RecountStep.Done;
    }

    public void End() => _keys?.Dispose();

    private CountedKey? ReadState(StoreIterator at, out BucketKey name)
    {
        if (!DataKeys.TryReadState(at.Key, out _, out name) || !SiblingSetCodec.TryRead(at.Value.ToArray(), out var set))
            return null;
        var counted = CountedKey.Of(name.Key, set, job.Request.For.Bucket.Conflicts);
        if (HasDueIndex && counted.ExpiresAt > Count.AsOf)
            HasDueIndex = counted.IsInDueIndex(name, set) && HasEntry(new DueKey(name, DueKey.SecondOf(counted.ExpiresAt)));
        return counted;
    }

    private bool HasEntry(DueKey entry)
    {
        try
        {
            return store.Get(DataKeys.Due(job.Request.Partition, entry), job.Snapshot) is not null;
        }
        catch (StorageException)
        {
            // A damaged index does not affect the count.
            return false;
        }
    }
}
