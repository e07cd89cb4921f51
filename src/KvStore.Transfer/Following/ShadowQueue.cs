using KvStore.Storage;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The first entries of a <see cref="ShadowQueue"/>, each key once.</summary>
/// <param name="Keys">The keys.</param>
/// <param name="Through">The number of the last entry.</param>
internal sealed record QueueHead(IReadOnlyCollection<ChangedKey> Keys, long Through);

/// <summary>A queue of changed keys in the engine, with numbered entries. Thread-safe for one reader.</summary>
internal sealed class ShadowQueue
{
    private const int MaxKeys = 8192, MaxBytes = 16 << 20, DeletesInBatch = 10_000;

    private readonly LsmStore _store;
    private readonly byte _kind;
    private readonly Lock _appending = new();
    private long _last;
    private long _done;

    public ShadowQueue(LsmStore store, byte kind)
    {
        _store = store;
        _kind = kind;
        using var entries = store.NewIterator(new IterateOptions { Prefix = [kind] });
        entries.SeekToFirst();
        if (!entries.Valid) return;
        _done = ShadowKeys.NumberOfEntry(entries.Key) - 1;
        entries.SeekToLast();
        _last = ShadowKeys.NumberOfEntry(entries.Key);
    }

    /// <summary>The number of the last entry that was added.</summary>
    public long Last => Volatile.Read(ref _last);

    /// <summary>The number of the last entry that was removed.</summary>
    public long Done => Volatile.Read(ref _done);

    public bool IsEmpty => Done == Last;

    /// <summary>Writes a batch together with new entries.</summary>
    public void Append(IEnumerable<ChangedKey> keys, WriteBatch batch)
    {
        lock (_appending)
        {
            var number = _last;
            foreach (var key in keys) batch.Put(ShadowKeys.Entry(_kind, ++number), key.Encode().Span);
            _store.Write(batch).ThrowIfRefused();
            Volatile.Write(ref _last, number);
        }
    }

    /// <summary>Takes a snapshot of the engine, and returns the first entries in it.</summary>
    public QueueHead Read(out StoreSnapshot snapshot)
    {
        long last;
        lock (_appending)
        {
            snapshot = _store.Snapshot();
            last = _last;
        }

        // The bounds keep the iterator from walking over removed entries.
        using var entries = _store.NewIterator(new IterateOptions
        {
            LowerBound = ShadowKeys.Entry(_kind, Done + 1), UpperBound = ShadowKeys.Entry(_kind, last + 1), Snapshot = snapshot,
        });
        Dictionary<SourceKey, ChangedKey> keys = [];
        var through = Done;
        var bytes = 0L;
        for (entries.SeekToFirst(); entries.Valid && keys.Count < MaxKeys && bytes < MaxBytes; entries.Next())
        {
            var changed = ChangedKey.Decode(entries.Value.ToArray());
            keys[changed.Key] = keys.TryGetValue(changed.Key, out var earlier) ? earlier.Then(changed) : changed;
            through = ShadowKeys.NumberOfEntry(entries.Key);
            bytes += entries.Value.Length;
        }
        return new QueueHead(keys.Values, through);
    }

    /// <summary>Removes the entries one by one, because each range delete would slow all later reads.</summary>
    public void Remove(QueueHead head)
    {
        while (Done < head.Through)
        {
            var batch = new WriteBatch();
            var end = Math.Min(head.Through, Done + DeletesInBatch);
            for (var number = Done + 1; number <= end; number++) batch.Delete(ShadowKeys.Entry(_kind, number));
            _store.Write(batch).ThrowIfRefused();
            Volatile.Write(ref _done, end);
        }
    }
}
