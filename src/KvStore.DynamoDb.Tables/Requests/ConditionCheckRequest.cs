using System.Text.Json;
using KvStore.Tables.Definitions;
using KvStore.Tables.Errors;
using KvStore.Tables.Values;

namespace KvStore.Tables.Requests;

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
