using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The parsed expressions of one request.</summary>
internal sealed record RequestExpressions
{
    private static readonly RequestExpressions None = new();

    public Update? Update { get; private init; }

    /// <summary>The ConditionExpression or the FilterExpression.</summary>
    public Condition? Condition { get; private init; }

    public Condition? KeyCondition { get; private init; }

    public Projection? Projection { get; private init; }

    /// <summary>Parses those of the operation's expression parameters that are present, in DynamoDB's order.</summary>
    /// <exception cref="TableException">An expression or a placeholder is invalid.</exception>
    public static RequestExpressions Parse(JsonElement json, string[] parameters)
    {
        if (!Array.Exists(parameters, name => json.Member(name) is not null)) return None;
        var values = parameters is ["ProjectionExpression"] ? null : json.Member(Placeholders.ValuesParameter);
        var placeholders = new Placeholders(json.Member(Placeholders.NamesParameter), values);
        var expressions = new RequestExpressions
        {
            Update = Text("UpdateExpression") is { } update ? new UpdateParser(update, placeholders).Parse() : null,
            KeyCondition = ParseCondition("KeyConditionExpression"),
            Condition = ParseCondition("ConditionExpression") ?? ParseCondition("FilterExpression"),
            Projection = Text("ProjectionExpression") is { } paths ? new ProjectionParser(paths, placeholders).Parse() : null,
        };
        placeholders.CheckAllUsed();
        return expressions;

        string? Text(string name) => parameters.Contains(name) ? json.Text(name) : null;

        Condition? ParseCondition(string name) =>
            Text(name) is { } text ? new ConditionParser(name, text, placeholders).Parse() : null;
    }
}
