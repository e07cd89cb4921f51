using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The action of a transaction that only checks a condition.</summary>
internal sealed record ConditionCheckRequest(string TableName, Item Item) : ItemWrite(TableName, Item)
{
    /// <summary>Reads an action that has passed its shape.</summary>
    /// <exception cref="TableException">The action is invalid.</exception>
    public static ItemWrite Parse(JsonElement json) =>
        new ConditionCheckRequest(Parameters.ReadTableName(json), Parameters.ReadKey(json))
            .WithOptions(json, RequestExpressions.Parse(json, ConditionParameters).Condition);

    public override ItemKey Check(TableDefinition table) => KeyChecks.CheckKey(table.Key, Item);

    protected override Item? Change(TableDefinition table, Item? current) => current;
}
