using KvStore.Cli.Exports;
using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Data;

namespace KvStore.Cli.BulkImports;

/// <summary>
/// Collects the engine's records of the imported keys in temporary files, and returns them sorted. One thread adds all keys.
/// After that, each <em>slice</em>, which is a group of partitions, may be read on a thread of its own.
/// </summary>
internal sealed class ImportedRecords(Ring ring, long now) : IDisposable
{
    /// <summary>The memory for sorting one slice. It exceeds the largest record.</summary>
    public const int SortBytes = 64 << 20;

    /// <summary>Each slice has an open file.</summary>
    private const int MaxSlices = 256;

    private readonly RecordFile?[] _slices = new RecordFile?[Math.Min(ring.PartitionCount, MaxSlices)];
    private readonly PartitionSummary[] _summaries = [.. ring.Partitions.Select(one => new PartitionSummary(one, now))];

    /// <summary>The state of a large object names the node that has its pages, so it differs between the primaries.</summary>
    private readonly RecordFile _largeObjects = new();
    private byte[] _encoded = [];

    public int Slices => _slices.Length;

    public KeyTotals TotalOf(BucketName bucket) =>
        _summaries.Aggregate(default(KeyTotals), (total, summary) => total.Plus(summary.TotalOf(bucket)));

    /// <param name="bucket">The key's bucket.</param>
    /// <param name="key">A key that has not been added before.</param>
    /// <param name="state">Its state.</param>
    /// <param name="pages">Its pages, if it is a large object.</param>
    public void Add(BucketDefinition bucket, Key key, SiblingSet state, IEnumerable<(long Page, byte[] Bytes)> pages)
    {
        var name = new BucketKey(bucket.Name, key);
        var partition = ring.PartitionOf(bucket.TokenOf(key));
        var slice = _slices[partition.Value % Slices] ??= new RecordFile();
        _summaries[partition.Value].Add(bucket, name, state);
        if (DueKey.Of(name, state) is { } due) slice.Add(DataKeys.Due(partition, due), []);
        if (!state.Cells.IsLarge)
        {
            slice.Add(DataKeys.State(partition, name), Encode(state));
            return;
        }
        _largeObjects.Add(DataKeys.State(partition, name), Encode(state));
        foreach (var (page, bytes) in pages) slice.Add(DataKeys.Page(partition, name, page), bytes);
    }

    /// <summary>For each partition of a slice, passes the sorted records that its primaries share to a function.</summary>
    public void TakeSlice(int number, Action<PartitionId, IEnumerable<SortRecord>> take)
    {
        using var slice = _slices[number];
        if (slice is null) return;
        foreach (var partition in ring.Partitions.Where(one => one.Value % Slices == number))
        {
            // An entry of the name index is smaller than its key's state.
            using var sorter = new RecordSorter((int)Math.Min(SortBytes, 2 * slice.Bytes));
            foreach (var record in slice.Read().Where(record => DataKeys.PartitionOf(record.Key.Span) == partition))
                AddWithIndexEntry(record, sorter);
            take(partition, sorter.Records());
        }
    }

    /// <summary>Adds the other records of the partitions of which a node is a primary.</summary>
    public void AddOwnRecords(NodeId node, IReadOnlySet<PartitionId> partitions, RecordSorter sorter)
    {
        foreach (var (key, value) in partitions.SelectMany(partition => _summaries[partition.Value].Records()))
            sorter.Add(key.Span, value.Span);
        foreach (var record in _largeObjects.Read().Where(one => partitions.Contains(DataKeys.PartitionOf(one.Key.Span))))
        {
            var isDecoded = SiblingSetCodec.TryRead(record.Value, out var state);
            Invariant.Check(isDecoded, "the import has encoded the state itself");
            AddWithIndexEntry(record with { Value = Encode(state!.With(state.Cells.HeldBy(node))).ToArray() }, sorter);
        }
    }

    public void Dispose()
    {
        foreach (var slice in _slices) slice?.Dispose();
        _largeObjects.Dispose();
    }

    /// <summary>Only the number of all its keys decides whether a partition has a name index.</summary>
    private void AddWithIndexEntry(SortRecord record, RecordSorter sorter)
    {
        sorter.Add(record.Key.Span, record.Value.Span);
        if (!_summaries[DataKeys.PartitionOf(record.Key.Span).Value].HasNameIndex) return;
        if (DataKeys.TryReadState(record.Key.Span, out var partition, out var name))
            sorter.Add(DataKeys.Name(partition, name, ring.Buckets.Find(name.Bucket)!.TokenOf(name.Key)), []);
    }

    /// <summary>The result is valid until the next call.</summary>
    private ReadOnlySpan<byte> Encode(SiblingSet state)
    {
        var size = SiblingSetCodec.MaxSize(state);
        if (size > _encoded.Length) _encoded = new byte[size];
        return _encoded.AsSpan(0, SiblingSetCodec.Write(_encoded, state));
    }
}
