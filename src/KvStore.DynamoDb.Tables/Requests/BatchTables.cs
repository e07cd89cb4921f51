using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>Reads the parameter RequestItems of both batch requests.</summary>
internal static class BatchTables
{
    private const string NameConstraints = "[Member must have length less than or equal to 255, "
        + $"Member must have length greater than or equal to 3, {ConstraintCheck.NamePattern}]";

    /// <summary>Returns each table's name or ARN, with its requests.</summary>
    /// <exception cref="TableException">A name is invalid.</exception>
    public static OrderedDictionary<string, JsonElement> Read(JsonElement json)
    {
        var map = json.GetProperty("RequestItems"u8);
        var tables = map.Entries();
        return tables.Keys.Select(TableNames.Resolve).All(TableNames.IsValid)
            ? tables
            : throw ConstraintCheck.Failure(
                map.Describe(), "requestItems", $"Map keys must satisfy constraint: {NameConstraints}");
    }

    public static TableException DuplicateKeys() => TableException.Validation("Provided list of item keys contains duplicates");
}
