using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>Reads the tags of CreateTable and TagResource, and adds them to a table.</summary>
internal static class TagRequests
{
    public static Dictionary<string, string> Read(JsonElement json)
    {
        var tags = new Dictionary<string, string>();
        foreach (var tag in json.Elements("Tags")) tags[tag.Text("Key")!] = tag.Text("Value")!;
        return tags;
    }

    /// <exception cref="TableException">The table would have too many tags.</exception>
    public static TableDefinition Add(TableDefinition table, IReadOnlyDictionary<string, string> tags) =>
        table.Tags.With(tags) is { Count: <= ApiLimits.Tags } all
            ? table with { Tags = all }
            : throw TableException.InvalidParameter($"A table can have at most {ApiLimits.Tags} tags");
}
