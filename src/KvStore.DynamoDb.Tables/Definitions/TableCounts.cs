using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Definitions;

/// <summary>The number and size of a table's items, and of the entries that they have in each index. Not thread-safe.</summary>
internal sealed class TableCounts
{
    private readonly SortedList<uint, (long Items, long Bytes)> _byIndex = [];

    public (long Items, long Bytes) Table => _byIndex.GetValueOrDefault(0u);

    public static TableCounts Read(ref FieldReader reader)
    {
        var counts = new TableCounts();
        for (var left = reader.Items(); left > 0; left--)
            counts.Add((uint)reader.Count(uint.MaxValue), reader.Count(), reader.Count(long.MaxValue));
        return counts;
    }

    /// <summary>Reads only <see cref="Table"/>, which is stored first.</summary>
    public static (long Items, long Bytes) ReadTable(ref FieldReader reader) =>
        reader.Items() > 0 && reader.Count(uint.MaxValue) == 0 ? (reader.Count(), reader.Count(long.MaxValue)) : default;

    public (long Items, long Bytes) Of(IndexDefinition index) => _byIndex.GetValueOrDefault(index.Id);

    /// <summary>Counts the change of one entry. The index 0 is the table itself.</summary>
    public void Replace(uint index, Item? before, Item? after) =>
        Add(index, (after is null ? 0 : 1) - (before is null ? 0 : 1), (after?.Size ?? 0) - (before?.Size ?? 0));

    public void Add(TableCounts other)
    {
        foreach (var (index, (items, bytes)) in other._byIndex) Add(index, items, bytes);
    }

    public void Remove(uint index) => _byIndex.Remove(index);

    public void Write(FieldBuffer fields)
    {
        fields.Count(_byIndex.Count);
        foreach (var (index, (items, bytes)) in _byIndex)
        {
            fields.Count(index);
            fields.Count(items);
            fields.Count(bytes);
        }
    }

    private void Add(uint index, long items, long bytes)
    {
        var sum = _byIndex.GetValueOrDefault(index);
        _byIndex[index] = (sum.Items + items, sum.Bytes + bytes);
    }
}
