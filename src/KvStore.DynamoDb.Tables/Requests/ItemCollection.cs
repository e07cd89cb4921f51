using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The items with one partition key, and their entries in local indexes.</summary>
/// <param name="Key">The partition key.</param>
/// <param name="MaxBytes">An upper bound of their size.</param>
internal sealed record ItemCollection(Item Key, long MaxBytes)
{
    /// <summary>Bounds a collection by the counts of its fragment, so that no write has to maintain a size for it.</summary>
    public static ItemCollection Of(Item item, TableDefinition table, TableCounts fragment) => new(
        item.Only([table.Key.Partition.Utf8Name]),
        fragment.Table.Bytes + table.Indexes.Where(index => !index.IsGlobal).Sum(index => fragment.Of(index).Bytes));

    /// <summary>Writes DynamoDB's <c>ItemCollectionMetrics</c> object.</summary>
    public void WriteJson(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WritePropertyName("ItemCollectionKey"u8);
        ItemJson.Write(json, Key);
        json.WriteStartArray("SizeEstimateRangeGB"u8);
        json.WriteNumberValue(0.0m);
        json.WriteNumberValue((MaxBytes >> 30) + 1.0m);
        json.WriteEndArray();
        json.WriteEndObject();
    }
}
