using System.Text.Json;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Node.Tables;

namespace KvStore.Node.TableApi;

/// <summary>The member ItemCollectionMetrics of a batch or a transaction. Immutable.</summary>
internal sealed class CollectionMetrics((string Table, ItemCollection[] Collections)[] byTable)
{
    public const string Name = "ItemCollectionMetrics";

    /// <param name="tables">The service.</param>
    /// <param name="writes">The applied writes, each with the name or ARN by which the request knows its table.</param>
    public static async Task<CollectionMetrics> Of(ITableService tables, IEnumerable<(string Table, ItemWrite Write)> writes)
    {
        var asking = writes.Where(one => one.Write.ReturnsCollectionMetrics).GroupBy(one => one.Table, one => one.Write);
        var found = await Task.WhenAll(asking.Select(async table =>
            (table.Key, All: await tables.EstimateCollections(table.First().TableName, table.Select(write => write.Item)))));
        return new CollectionMetrics(Array.FindAll(found, table => table.All.Length > 0));
    }

    public void WriteMember(Utf8JsonWriter json)
    {
        if (byTable.Length == 0) return;
        json.WriteStartObject(Name);
        foreach (var (table, collections) in byTable)
        {
            json.WriteStartArray(table);
            foreach (var collection in collections) collection.WriteJson(json);
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }
}
