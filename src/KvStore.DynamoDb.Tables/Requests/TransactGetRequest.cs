using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>TransactGetItems.</summary>
internal sealed record TransactGetRequest(IReadOnlyList<GetItemRequest> Reads, CapacityDetail Capacity)
{
    private static readonly Shape Read = Shape.Structure(
        "TransactGetItem",
        ("Get", Shape.Structure("Get", Parameters.Key, Parameters.TableName, Parameters.Projection, Parameters.Names)
            .Required()));

    private static readonly Shape Input = Shape.Structure(
        "TransactGetItemsInput",
        ("TransactItems", Shape.List(Read.Required()).Required().Length(1, ItemLimits.TransactionActions)), Parameters.Capacity);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static TransactGetRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var capacity = Parameters.ReadCapacity(json);
        var reads = json.GetProperty("TransactItems"u8).EnumerateArray()
            .Select(read => GetItemRequest.Parse(read.GetProperty("Get"u8)) with { IsConsistent = true, Capacity = capacity });
        return new TransactGetRequest([.. reads], capacity);
    }
}
