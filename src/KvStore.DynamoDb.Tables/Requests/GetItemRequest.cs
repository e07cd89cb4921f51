using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>GetItem, or one key of BatchGetItem.</summary>
internal sealed record GetItemRequest(string TableName, Item Key)
{
    internal static readonly string[] ExpressionParameters = ["ProjectionExpression"];
    internal static readonly string[] Legacy = ["AttributesToGet"];

    private static readonly Shape Input = Shape.Structure(
        "GetItemInput", Parameters.Capacity, Parameters.AttributesToGet, Parameters.TableName, Parameters.Key,
        Parameters.ConsistentRead, Parameters.Projection, Parameters.Names);

    public Projection? Projection { get; init; }

    public bool IsConsistent { get; init; }

    public CapacityDetail Capacity { get; init; }

    /// <exception cref="TableException">The request is invalid.</exception>
    public static GetItemRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        Parameters.CheckStyle(json, ExpressionParameters, Legacy);
        return new GetItemRequest(Parameters.ReadTableName(json), Parameters.ReadKey(json))
        {
            Projection = ReadProjection(json), IsConsistent = json.Flag("ConsistentRead") == true,
            Capacity = Parameters.ReadCapacity(json),
        };
    }

    /// <exception cref="TableException">The request does not fit the table.</exception>
    public ItemKey Check(TableDefinition table)
    {
        var key = KeyChecks.CheckKey(table.Key, Key);
        KeyChecks.CheckPaths(table, Projection?.Paths);
        return key;
    }

    /// <summary>Returns the reply for the stored item. The capacity is null unless the request asked for it.</summary>
    public (Item? Item, ConsumedCapacity? Capacity) Evaluate(Item? stored) => (
        stored is null ? null : Projection?.Apply(stored) ?? stored,
        Capacity == CapacityDetail.None ? null : ConsumedCapacity.OfRead(stored, IsConsistent));

    internal static Projection? ReadProjection(JsonElement json) =>
        LegacyParameters.ReadAttributesToGet(json) ?? RequestExpressions.Parse(json, ExpressionParameters).Projection;
}
