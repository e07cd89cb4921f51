using KvStore.Core;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Keeps the records of partitions that go into each primary's own tables in a temporary file: the summaries, and the states of
/// large objects. Any thread may add records. After that, one thread reads them.
/// </summary>
internal sealed class OwnRecords : IDisposable
{
    private readonly RecordFile _records = new();
    private readonly Lock _gate = new();

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        lock (_gate) _records.Add(key, value);
    }

    /// <summary>Adds the records of the partitions of which a node is a primary to a sorter.</summary>
    public void CopyTo(RecordSorter sorter, NodeId node, IReadOnlySet<PartitionId> partitions)
    {
        foreach (var (key, value) in _records.Read().Where(one => partitions.Contains(DataKeys.PartitionOf(one.Key.Span))))
            sorter.Add(key.Span, DataKeys.TryReadState(key.Span, out _, out _) ? HeldBy(node, value) : value.Span);
    }

    public void Dispose() => _records.Dispose();

    /// <summary>The state of a large object names the node that has its pages.</summary>
    private static ReadOnlySpan<byte> HeldBy(NodeId node, ReadOnlyMemory<byte> encoded)
    {
        var isDecoded = SiblingSetCodec.TryRead(encoded, out var state);
        Invariant.Check(isDecoded, "the import has encoded the state itself");
        var held = state!.With(state.Cells.HeldBy(node));
        var bytes = new byte[SiblingSetCodec.MaxSize(held)];
        return bytes.AsSpan(0, SiblingSetCodec.Write(bytes, held));
    }
}
