using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Node.Tests.Tables;

/// <summary>The rows and the agenda of one partition, without replication.</summary>
internal sealed class MemoryPartition : IRowReader
{
    private const int EngineKeyBytes = 8192;

    private readonly SortedSet<byte[]> _keys = new(KeyOrder.Instance);
    private readonly Dictionary<byte[], ReadOnlyMemory<byte>> _values = new(KeyOrder.Instance);

    public LogAgenda Agenda { get; private set; }

    public int Batches { get; private set; }

    public int RangeDeletes { get; private set; }

    public int RowsScanned { get; private set; }

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value) => _values.TryGetValue(key, out value);

    public IEnumerable<Row> Scan(RowRange range, bool descending = false)
    {
        if (range.IsEmpty) yield break;
        var view = _keys.GetViewBetween(range.Begin, range.End);
        foreach (var key in (descending ? view.Reverse() : view).Where(key => range.Contains(key)))
        {
            RowsScanned++;
            yield return new Row(key, _values[key]);
        }
    }

    public MemoryPartition Copy()
    {
        var copy = new MemoryPartition { Agenda = Agenda };
        foreach (var (key, value) in _values)
        {
            _ = copy._keys.Add(key);
            copy._values[key] = value;
        }
        return copy;
    }

    public void Apply(BatchContext batch)
    {
        if (batch.Rows.IsEmpty && batch.Agenda == Agenda) return;
        Agenda = batch.Agenda;
        Batches++;
        foreach (var write in batch.Rows.ToWrites())
        {
            Assert.InRange(write.Key.Length, 1, EngineKeyBytes - 16);
            if (write.Kind == RowWriteKind.Put)
            {
                _ = _keys.Add(write.Key);
                _values[write.Key] = write.Value.ToArray();
            }
            else if (write.Kind == RowWriteKind.Delete) Remove(write.Key);
            else
            {
                RangeDeletes++;
                Scan(new RowRange(write.Key, write.Value.ToArray())).ToList().ForEach(row => Remove(row.Key));
            }
        }
    }

    private void Remove(byte[] key)
    {
        _keys.Remove(key);
        _values.Remove(key);
    }
}
