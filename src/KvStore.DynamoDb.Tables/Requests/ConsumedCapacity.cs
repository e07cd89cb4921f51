using System.Text;
using System.Text.Json;
using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The capacity units that DynamoDB would charge for a request. They are reported and never enforced.</summary>
internal sealed record ConsumedCapacity(double Table, IReadOnlyList<IndexCapacity> Indexes)
{
    private const int ReadUnitBytes = 4096;
    private const int WriteUnitBytes = 1024;

    /// <summary>The member in which a transaction repeats its units, or null. It is not encoded.</summary>
    private string? UnitsMember { get; init; }

    public double Total => Table + Indexes.Sum(index => index.Units);

    public static double ReadUnits(long bytes, bool isConsistent) =>
        Math.Ceiling((double)bytes / ReadUnitBytes) * (isConsistent ? 1 : 0.5);

    public static ConsumedCapacity OfRead(Item? item, bool isConsistent) => new(ReadUnits(item?.Size ?? 1, isConsistent), []);

    public static ConsumedCapacity OfWrite(TableDefinition table, Item? before, Item? after)
    {
        var indexes = new List<IndexCapacity>();
        foreach (var index in table.Indexes.Where(index => index.Status != IndexStatus.Deleting))
        {
            var old = index.EntryOf(before, table.Key);
            var now = index.EntryOf(after, table.Key);
            if (old?.Attributes.Attributes == now?.Attributes.Attributes) continue;
            var removed = WriteUnits(old?.Attributes);
            var added = WriteUnits(now?.Attributes);
            indexes.Add(
                new IndexCapacity(index.Name, index.IsGlobal, old?.Key == now?.Key ? Math.Max(removed, added) : removed + added));
        }
        return new ConsumedCapacity(Math.Max(1, Math.Max(WriteUnits(before), WriteUnits(after))), indexes);
    }

    public static ConsumedCapacity Read(ref FieldReader reader)
    {
        var table = reader.Count() / 2.0;
        var indexes = new IndexCapacity[reader.Items()];
        foreach (ref var index in indexes.AsSpan())
            index = new IndexCapacity(Encoding.UTF8.GetString(reader.Bytes().Span), reader.Flag(), reader.Count() / 2.0);
        return new ConsumedCapacity(table, indexes);
    }

    /// <summary>Returns the sum, for a batch of requests on one table.</summary>
    public ConsumedCapacity Plus(ConsumedCapacity other) => new(Table + other.Table,
    [
        .. Indexes.Concat(other.Indexes).GroupBy(index => index.Name)
            .Select(same => same.First() with { Units = same.Sum(index => index.Units) }),
    ])
    {
        UnitsMember = UnitsMember,
    };

    /// <summary>A transaction is charged twice, because it has two phases.</summary>
    public ConsumedCapacity InTransaction(bool isRead) =>
        Plus(this) with { UnitsMember = isRead ? "ReadCapacityUnits" : "WriteCapacityUnits" };

    public void Write(FieldBuffer fields)
    {
        fields.Count((long)(2 * Table));
        fields.Count(Indexes.Count);
        foreach (var (name, isGlobal, units) in Indexes)
        {
            fields.Bytes(Encoding.UTF8.GetBytes(name));
            fields.Flag(isGlobal);
            fields.Count((long)(2 * units));
        }
    }

    /// <summary>Writes DynamoDB's <c>ConsumedCapacity</c> object.</summary>
    public void WriteJson(Utf8JsonWriter json, string tableName, CapacityDetail detail)
    {
        json.WriteStartObject();
        json.WriteString("TableName"u8, tableName);
        json.WriteNumber("CapacityUnits"u8, Total);
        if (UnitsMember is not null) json.WriteNumber(UnitsMember, Total);
        if (detail == CapacityDetail.Indexes)
        {
            WriteUnits(json, "Table", Table);
            foreach (var kind in Indexes.GroupBy(index => index.IsGlobal))
            {
                json.WriteStartObject(kind.Key ? "GlobalSecondaryIndexes" : "LocalSecondaryIndexes");
                foreach (var index in kind) WriteUnits(json, index.Name, index.Units);
                json.WriteEndObject();
            }
        }
        json.WriteEndObject();
    }

    private static double WriteUnits(Item? item) => Math.Ceiling((double)(item?.Size ?? 0) / WriteUnitBytes);

    private void WriteUnits(Utf8JsonWriter json, string name, double units)
    {
        json.WriteStartObject(name);
        json.WriteNumber("CapacityUnits"u8, units);
        if (UnitsMember is not null) json.WriteNumber(UnitsMember, units);
        json.WriteEndObject();
    }
}

internal readonly record struct IndexCapacity(string Name, bool IsGlobal, double Units);

/// <summary>The parameter ReturnConsumedCapacity. The values are part of the wire format.</summary>
internal enum CapacityDetail : byte
{
    None = 0,
    Total = 1,
    Indexes = 2,
}
