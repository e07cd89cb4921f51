using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Storage;
using KvStore.Storage.Iterators;

namespace KvStore.Data;

/// <summary>Reads a partition's log and rows from a node's engine, at the latest state or at a snapshot. Thread-safe.</summary>
internal sealed class StoredLog(LsmStore store, LogKeys keys, StoreSnapshot? snapshot = null) : ILogReader
{
    /// <summary>Whether a read may wait for the disk. If not, it fails with <see cref="RowsProblem.NotCached"/>.</summary>
    public bool MayBlock { get; init; } = true;

    /// <summary>Whether scans add their blocks to the cache.</summary>
    public bool FillsCache { get; init; } = true;

    public LogState? ReadState() => Get(keys.State) is { } bytes ? LogState.Decode(bytes) ?? throw Damaged() : null;

    public LogBatch ReadBatch(ulong slot) =>
        (Get(keys.Batch(slot)) is { } bytes ? LogBatch.Decode(bytes) : null) ?? throw Damaged();

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        var bytes = Get(keys.RowIn(stackalloc byte[128], key));
        value = bytes;
        return bytes is not null;
    }

    public IEnumerable<Row> Scan(RowRange range, bool descending = false)
    {
        if (range.IsEmpty) yield break;
        if (!MayBlock) throw new RowsUnavailableException(RowsProblem.NotCached);
        var options = new IterateOptions
        {
            LowerBound = keys.Row(range.Begin), UpperBound = keys.Row(range.End), Snapshot = snapshot, FillCache = FillsCache,
        };
        StoreIterator? rows = null;
        try
        {
            while (Step(ref rows, options, descending) is { } row) yield return row;
        }
        finally
        {
            rows?.Dispose();
        }
    }

    private static RowsUnavailableException Damaged() => new(RowsProblem.Damaged);

    private static RowsUnavailableException Unavailable(StorageException failure) =>
        new(failure is CorruptionException ? RowsProblem.Damaged : RowsProblem.ReadFailed, failure);

    private Row? Step(ref StoreIterator? rows, IterateOptions options, bool descending)
    {
        try
        {
            if (rows is null)
            {
                rows = store.NewIterator(options);
                if (descending) rows.SeekToLast();
                else rows.SeekToFirst();
            }
            else if (descending) rows.Prev();
            else rows.Next();
            return rows.Valid ? new Row(keys.RowKeyOf(rows.Key), rows.Value.ToArray()) : null;
        }
        catch (StorageException failure)
        {
            throw Unavailable(failure);
        }
    }

    private byte[]? Get(ReadOnlySpan<byte> key)
    {
        try
        {
            if (MayBlock) return store.Get(key, snapshot);
            var copy = new CopySink();
            return store.TryGetCached(key, snapshot, ref copy) == CachedLookup.NotCached
                ? throw new RowsUnavailableException(RowsProblem.NotCached)
                : copy.Bytes;
        }
        catch (StorageException failure)
        {
            throw Unavailable(failure);
        }
    }
}

/// <summary>Receives a copy of a value.</summary>
internal struct CopySink : IValueSink
{
    public byte[]? Bytes;

    public void Accept(ReadOnlySpan<byte> value) => Bytes = value.ToArray();

    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest) => Bytes = [.. head, .. rest];
}
