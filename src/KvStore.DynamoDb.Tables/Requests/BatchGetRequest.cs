using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>BatchGetItem. Each of its reads is checked and evaluated as a GetItem.</summary>
internal sealed record BatchGetRequest(IReadOnlyList<TableReads> Tables, CapacityDetail Capacity)
{
    private static readonly Shape Input = Shape.Structure("BatchGetItemInput", Parameters.Capacity, ("RequestItems", Shape.Map(
        Shape.Structure(
            "KeysAndAttributes", ("Keys", Shape.List(Shape.Attributes).Required().Length(1, ItemLimits.BatchGetKeys).Terse()),
            Parameters.AttributesToGet, Parameters.ConsistentRead, Parameters.Projection, Parameters.Names).Required())
        .Required().Length(1).Terse()));

    /// <exception cref="TableException">The request is invalid.</exception>
    public static BatchGetRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var tables = new List<TableReads>();
        var capacity = Parameters.ReadCapacity(json);
        var count = 0;
        foreach (var (name, request) in BatchTables.Read(json))
        {
            Parameters.CheckStyle(request, GetItemRequest.ExpressionParameters, GetItemRequest.Legacy);
            var template = new GetItemRequest(TableNames.Resolve(name), Item.Empty)
            {
                Projection = GetItemRequest.ReadProjection(request), IsConsistent = request.Flag("ConsistentRead") == true,
                Capacity = capacity,
            };
            var reads = new List<GetItemRequest>();
            foreach (var key in request.GetProperty("Keys"u8).EnumerateArray().Select(JsonValueReader.ReadItem))
            {
                if (reads.Exists(read => read.Key.Attributes == key.Attributes)) throw BatchTables.DuplicateKeys();
                if (++count > ItemLimits.BatchGetKeys)
                    throw TableException.Validation("Too many items requested for the BatchGetItem call");
                reads.Add(template with { Key = key });
            }
            var options = request.EnumerateObject().Where(member => !member.NameEquals("Keys"u8));
            tables.Add(new TableReads(name, reads, [.. options.Select(member => (member.Name, member.Value.GetRawText()))]));
        }
        return new BatchGetRequest(tables, capacity);
    }
}

/// <summary>The reads of one table.</summary>
/// <param name="Name">The name or ARN that the request used, which the reply repeats.</param>
/// <param name="Reads">At least one read.</param>
/// <param name="Options">The members other than Keys, as JSON texts, which UnprocessedKeys repeats.</param>
internal sealed record TableReads(
    string Name, IReadOnlyList<GetItemRequest> Reads, IReadOnlyList<(string Name, string Json)> Options)
{
    public string TableName => Reads[0].TableName;
}
