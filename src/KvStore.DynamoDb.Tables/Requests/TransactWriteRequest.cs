using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>TransactWriteItems. Each action has the request's <paramref name="Capacity"/>.</summary>
internal sealed record TransactWriteRequest(IReadOnlyList<ItemWrite> Actions, CapacityDetail Capacity)
{
    private static readonly (string, Shape)[] Common =
        [Parameters.TableName, Parameters.Names, Parameters.Values, Parameters.OnFailure];

    private static readonly Shape Action = Shape.Structure(
        "TransactWriteItem",
        ("ConditionCheck", Shape.Structure(
            "ConditionCheck", [Parameters.Key, ("ConditionExpression", Shape.String.Required()), .. Common])),
        ("Put", Shape.Structure("Put", [Parameters.Item, Parameters.Condition, .. Common])),
        ("Delete", Shape.Structure("Delete", [Parameters.Key, Parameters.Condition, .. Common])),
        ("Update", Shape.Structure(
            "Update", [Parameters.Key, ("UpdateExpression", Shape.String.Required()), Parameters.Condition, .. Common])));

    private static readonly Shape Input = Shape.Structure(
        "TransactWriteItemsInput",
        ("TransactItems", Shape.List(Action.Required()).Required().Length(1, ItemLimits.TransactionActions)),
        Parameters.Capacity, Parameters.Metrics, Parameters.Token);

    /// <exception cref="TableException">The request is invalid.</exception>
    public static TransactWriteRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        var capacity = Parameters.ReadCapacity(json);
        var metrics = json.Text("ReturnItemCollectionMetrics") == "SIZE";
        var actions = json.GetProperty("TransactItems"u8).EnumerateArray().Select(ReadAction)
            .Select(action => action with
            {
                Capacity = capacity, ReturnValues = ReturnValues.None,
                ReturnsCollectionMetrics = metrics && action is not ConditionCheckRequest,
            });
        return new TransactWriteRequest([.. actions], capacity);
    }

    private static ItemWrite ReadAction(JsonElement json) =>
        (json.Member("ConditionCheck"), json.Member("Put"), json.Member("Delete"), json.Member("Update")) switch
        {
            ({ } check, null, null, null) => ConditionCheckRequest.Parse(check),
            (null, { } put, null, null) => PutItemRequest.Parse(put),
            (null, null, { } delete, null) => DeleteItemRequest.Parse(delete),
            (null, null, null, { } update) => UpdateItemRequest.Parse(update),
            _ => throw TableException.Validation("TransactItems can only contain one of Check, Put, Update or Delete"),
        };
}
