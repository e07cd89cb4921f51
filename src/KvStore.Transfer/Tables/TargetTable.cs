using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Transfer.Tables;

/// <summary>A table into which items are imported.</summary>
/// <param name="Name">Its name in the cluster.</param>
/// <param name="Schema">Its key and indexes.</param>
/// <param name="Definition">The definition with which it is created; null if it exists.</param>
internal sealed record TargetTable(string Name, TableDefinition Schema, JsonElement? Definition)
{
    /// <summary>The number of items that do not fit an index. An item that is older than its index need not.</summary>
    public long Unindexed { get; set; }

    /// <summary>Whether it exists, and an import or a restore has yet to finish it.</summary>
    public bool IsCreating { get; private init; }

    public static bool IsCreatingIn(JsonElement description) => description.MemberText("TableStatus") == "CREATING";

    /// <summary>Finds a table, or has the cluster check the definition of a missing one. It changes nothing.</summary>
    /// <exception cref="TransferException">The table cannot take the items.</exception>
    public static async Task<TargetTable> Resolve(ITableStore cluster, string name, bool exists, JsonElement? definition)
    {
        if (exists)
        {
            var description = await cluster.Describe(name);
            var schema = SchemaOf(description)!;
            return definition is { } given && SchemaOf(given) is { } wanted && wanted.Key != schema.Key
                ? throw Refused($"table '{name}' exists with another key", "Delete it first, or name another table with --into.")
                : new TargetTable(name, schema, null) { IsCreating = IsCreatingIn(description) };
        }
        if (definition is not { } created)
            throw Refused(
                $"there is no table '{name}' that this account may read, and the input has no definition",
                "Create the table first, or add --partition-key NAME:S, or --definition with the output of "
                + "aws dynamodb describe-table.");
        try
        {
            return new TargetTable(name, SchemaOf(await cluster.Create(name, created, isDryRun: true))!, created);
        }
        catch (TransferException problem)
        {
            throw Refused($"table '{name}' cannot be created", problem.Message);
        }
    }

    /// <summary>Reads the key and the indexes of a definition; null if they are malformed.</summary>
    public static TableDefinition? SchemaOf(JsonElement json)
    {
        json = Unwrapped(json);
        if (KeyOf(json, json) is not { } key) return null;
        var local = JsonForms.Elements(json.Member("LocalSecondaryIndexes"));
        var global = JsonForms.Elements(json.Member("GlobalSecondaryIndexes"));
        var indexes =
            from index in local.Concat(global)
            let indexKey = KeyOf(index, json)
            where indexKey is not null && index.MemberText("IndexStatus") != "DELETING"
            select new IndexDefinition(0, index.MemberText("IndexName"), IsGlobal: false, indexKey, ProjectionType.All);
        return new TableDefinition(0, json.MemberText("TableName"), key) { Indexes = [.. indexes] };
    }

    /// <summary>Returns the table in the reply of DescribeTable or CreateTable, or else the argument.</summary>
    public static JsonElement Unwrapped(JsonElement json) =>
        (json.Member("Table") ?? json.Member("TableDescription")) is { ValueKind: JsonValueKind.Object } table ? table : json;

    private static TransferException Refused(string what, string advice) =>
        new(TransferFailure.Refused, $"{what}; nothing was written. {advice}");

    private static KeySchema? KeyOf(JsonElement owner, JsonElement table)
    {
        var elements = JsonForms.Elements(owner.Member("KeySchema")).ToList();
        var parts = elements.Select(Attribute).OfType<KeyAttribute>().ToList();
        var hashed = 1 + elements.Skip(1).TakeWhile(element => $"{element.Member("KeyType")}" == "HASH").Count();
        return parts.Count > 0 && parts.Count == elements.Count
            && Math.Max(hashed, parts.Count - hashed) <= KeySchema.MaxAttributes
                ? KeySchema.Of(parts[..hashed], parts[hashed..])
                : null;

        KeyAttribute? Attribute(JsonElement element)
        {
            var defined = JsonForms.Elements(table.Member("AttributeDefinitions"))
                .FirstOrDefault(one => NameIn(one) == NameIn(element));
            return NameIn(defined) is { } name && Enum.TryParse<AttributeType>($"{defined.Member("AttributeType")}", out var type)
                ? new KeyAttribute(name, type)
                : null;
        }

        static string? NameIn(JsonElement json) => json.Member("AttributeName")?.ToString();
    }
}
