using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>BatchWriteItem. All its writes are checked first, and then each is applied on its own.</summary>
internal sealed record BatchWriteRequest(IReadOnlyList<TableWrites> Tables, CapacityDetail Capacity)
{
    private static readonly Shape Write = Shape.Structure(
        "WriteRequest",
        ("DeleteRequest", Shape.Structure("DeleteRequest", Parameters.Key)),
        ("PutRequest", Shape.Structure("PutRequest", Parameters.Item)));

    private static readonly Shape Input = Shape.Structure(
        "BatchWriteItemInput", Parameters.Capacity, Parameters.Metrics,
        ("RequestItems", Shape.Map(Shape.List(Write).Required()).Required().Length(1).Terse()));

    /// <exception cref="TableException">The request is invalid.</exception>
    public static BatchWriteRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var lists = BatchTables.Read(json);
        foreach (var (name, list) in lists)
        {
            if (list.GetArrayLength() is > 0 and <= ItemLimits.BatchWriteRequests) continue;
            throw ConstraintCheck.Failure($"{{{name}={list.Describe()}}}", "requestItems",
                "Map value must satisfy constraint: [Member must have length less than or equal to 25, "
                + "Member must have length greater than or equal to 1]");
        }
        if (lists.Values.Sum(list => list.GetArrayLength()) > ItemLimits.BatchWriteRequests)
            throw TableException.Validation("Too many items requested for the BatchWriteItem call");

        var capacity = Parameters.ReadCapacity(json);
        var metrics = json.Text("ReturnItemCollectionMetrics") == "SIZE";
        var tables = new List<TableWrites>();
        foreach (var (name, list) in lists)
        {
            if (list.EnumerateArray().Any(write => write.Member("PutRequest") is null == write.Member("DeleteRequest") is null))
                throw JsonValueReader.MoreThanOneType();
            var writes = list.EnumerateArray().Select(write => ReadWrite(TableNames.Resolve(name), write))
                .Select(write => write with { Capacity = capacity, ReturnsCollectionMetrics = metrics });
            tables.Add(new TableWrites(name, [.. writes]));
        }
        return new BatchWriteRequest(tables, capacity);
    }

    private static ItemWrite ReadWrite(string tableName, JsonElement json) => json.Member("PutRequest") is { } put
        ? PutItemRequest.Of(tableName, JsonValueReader.ReadItem(put.GetProperty("Item"u8)))
        : new DeleteItemRequest(tableName, Parameters.ReadKey(json.GetProperty("DeleteRequest"u8)));
}

/// <summary>The puts and deletes of one table.</summary>
/// <param name="Name">The name or ARN that the request used, which the reply repeats.</param>
/// <param name="Writes">At least one write.</param>
internal sealed record TableWrites(string Name, IReadOnlyList<ItemWrite> Writes)
{
    public string TableName => Writes[0].TableName;

    /// <exception cref="TableException">A write does not fit the table, or two have the same key.</exception>
    public void Check(TableDefinition table)
    {
        var keys = new HashSet<ItemKey>();
        foreach (var write in Writes)
        {
            if (write is PutItemRequest
                && table.Key.Parts.Any(part => part.Attribute.In(write.Item)?.Type != part.Attribute.Type))
                throw TableException.Validation(KeyChecks.Mismatch);
            if (!keys.Add(write.Check(table))) throw BatchTables.DuplicateKeys();
        }
    }
}
