using System.Collections.Immutable;
using System.Diagnostics;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>One version of a member's disk. Immutable, so it also serves as a snapshot.</summary>
internal sealed record MemoryLog(
    LogState? State, ImmutableSortedDictionary<byte[], ReadOnlyMemory<byte>> Rows, ImmutableDictionary<ulong, LogBatch> Batches)
    : ILogReader
{
    public static readonly MemoryLog Empty = new(
        null, ImmutableSortedDictionary.Create<byte[], ReadOnlyMemory<byte>>(KeyOrder.Instance),
        ImmutableDictionary<ulong, LogBatch>.Empty);

    /// <summary>A row that fails its block checksum until it is written again.</summary>
    public byte[]? Damaged { get; init; }

    public IEnumerable<string> Listing =>
        Rows.Select(row => $"{Convert.ToHexString(row.Key)}={Convert.ToHexString(row.Value.Span)}");

    public LogState? ReadState() => State;

    public LogBatch ReadBatch(ulong slot) => Batches[slot];

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value) => Rows.TryGetValue(Checked(key), out value);

    public IEnumerable<Row> Scan(RowRange range, bool descending = false) =>
        (descending ? Rows.Reverse() : Rows).Where(row => range.Contains(row.Key))
            .Select(row => new Row(Checked(row.Key), row.Value));

    /// <summary>States and batches pass through their stored form.</summary>
    public MemoryLog With(LogEffect.Store store) => store.Changes.Aggregate(
        this with { State = store.State is null ? null : LogState.Decode(store.State.Encode())! },
        static (log, change) => change switch
        {
            LogChange.WriteRows rows => log.With(rows.Writes.Select(Storable)),
            LogChange.PutBatch put => log with { Batches = log.Batches.SetItem(put.Slot, LogBatch.Decode(put.Batch.Encoded)!) },
            LogChange.DeleteBatches old =>
                log with { Batches = log.Batches.RemoveRange(
                    log.Batches.Keys.Where(slot => slot >= old.First && slot <= old.Last)) },
            _ => throw new UnreachableException(),
        });

    public MemoryLog With(IEnumerable<RowWrite> writes) => writes.Aggregate(this, static (log, write) =>
    {
        if (write.Kind == RowWriteKind.Put) return log with { Rows = log.Rows.Remove(write.Key).Add(write.Key, write.Value) };
        if (write.Kind == RowWriteKind.Delete) return log with { Rows = log.Rows.Remove(write.Key) };
        var range = new RowRange(write.Key, write.Value.ToArray());
        return log with
        {
            Rows = log.Rows.RemoveRange(log.Rows.Keys.Where(key => range.Contains(key))),
            Damaged = log.Damaged is { } key && range.Contains(key) ? null : log.Damaged,
        };
    });

    private static RowWrite Storable(RowWrite write)
    {
        var isEmptyRange = write.Kind == RowWriteKind.DeleteRange && new RowRange(write.Key, write.Value.ToArray()).IsEmpty;
        Assert.False(isEmptyRange, "The engine refuses to delete an empty range.");
        return write;
    }

    private byte[] Checked(byte[] key) =>
        Damaged is not null && KeyOrder.Instance.Equals(key, Damaged)
            ? throw new RowsUnavailableException(RowsProblem.Damaged)
            : key;
}
