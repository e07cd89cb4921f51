using System.Runtime.InteropServices;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>
/// Translates the parameters that preceded expressions into expressions. Each method returns null for an absent parameter, and
/// throws a <see cref="TableException"/> for an invalid one.
/// </summary>
internal static class LegacyParameters
{
    private static readonly Shape Comparison = Shape.OneOf([.. AttributeCondition.Comparisons.Keys]);
    private static readonly (string, Shape) ValueList = ("AttributeValueList", Shape.List(Shape.AttributeValue));
    private static readonly (string, Shape) RequiredComparison = ("ComparisonOperator", Comparison.Required());

    public static readonly Shape Filter = Shape.Map(Shape.Structure("Condition", ValueList, RequiredComparison).Required());

    /// <summary>It differs from <see cref="Filter"/> in the order of its errors.</summary>
    public static readonly Shape KeyConditions =
        Shape.Map(Shape.Structure("Condition", RequiredComparison, ValueList).Required());

    public static readonly (string, Shape) Expected = ("Expected", Shape.Map(Shape.Structure(
        "ExpectedAttributeValue",
        ValueList, ("ComparisonOperator", Comparison), ("Exists", Shape.Boolean), ("Value", Shape.AttributeValue))));

    public static readonly (string, Shape) AttributeUpdates = ("AttributeUpdates", Shape.Map(Shape.Structure(
        "AttributeValueUpdate", ("Action", Shape.OneOf("ADD", "PUT", "DELETE")), ("Value", Shape.AttributeValue))));

    public static Projection? ReadAttributesToGet(JsonElement json)
    {
        if (Limited(json, "AttributesToGet", ItemLimits.LegacyNames) is not { } list) return null;
        var names = new HashSet<string>(StringComparer.Ordinal);
        var paths = new List<DocumentPath>();
        foreach (var name in list.EnumerateArray().Select(element => element.GetString() ?? ""))
        {
            if (!names.Add(name)) throw TableException.InvalidParameter($"Duplicate value in attribute name: {name}");
            paths.Add(DocumentPath.Of(name));
        }
        return new Projection(paths);
    }

    /// <summary>Reads KeyConditions, QueryFilter or ScanFilter.</summary>
    public static List<AttributeCondition>? ReadConditions(JsonElement json, string parameter) =>
        Limited(json, parameter, ItemLimits.LegacyConditions)?.Entries()
            .Select(entry => new AttributeCondition(entry.Key, entry.Value.Text("ComparisonOperator")!, ValuesOf(entry.Value)))
            .Select(condition => condition.Checked()).ToList();

    public static Condition? ReadFilter(JsonElement json, string parameter) => Join(json, ReadConditions(json, parameter));

    public static Condition? ReadExpected(JsonElement json) => Join(json,
        Limited(json, "Expected", ItemLimits.LegacyConditions)?.Entries()
            .Select(entry => ReadExpectation(entry.Key, entry.Value)).ToList());

    public static Update? ReadAttributeUpdates(JsonElement json) =>
        Limited(json, "AttributeUpdates", ItemLimits.LegacyNames) is { } updates
            ? new Update([.. updates.Entries().Select(entry => ReadAction(entry.Key, entry.Value))], isLegacy: true)
            : null;

    /// <summary>Returns a list or map after checking its size, because a Scan sends its parameters to every partition.</summary>
    private static JsonElement? Limited(JsonElement json, string parameter, int maxEntries)
    {
        if (json.Member(parameter) is not { } member) return null;
        if ((member.ValueKind == JsonValueKind.Array ? member.GetArrayLength() : member.GetPropertyCount()) > maxEntries)
            throw TableException.InvalidParameter($"{parameter} can have at most {maxEntries} entries");
        return JsonMarshal.GetRawUtf8Value(member).Length <= ItemLimits.LegacyParameterBytes
            ? member
            : throw TableException.InvalidParameter($"{parameter} can have at most {ItemLimits.LegacyParameterBytes} bytes");
    }

    private static Condition? Join(JsonElement json, List<AttributeCondition>? conditions)
    {
        if (conditions is null or []) return null;
        Expression[] parts = [.. conditions.Select(condition => condition.ToExpression())];
        var op = json.Text("ConditionalOperator") == "OR" ? Operator.Or : Operator.And;
        return new Condition(parts is [var only] ? only : new Expression(op, parts));
    }

    private static AttributeValue[] ValuesOf(JsonElement condition) => condition.Member("AttributeValueList") is { } list
        ? [.. list.EnumerateArray().Select(JsonValueReader.ReadValue)]
        : [];

    private static AttributeCondition ReadExpectation(string name, JsonElement json)
    {
        var value = json.Member("Value");
        var exists = json.Flag("Exists");
        var hasList = json.Member("AttributeValueList") is not null;
        if (hasList && value is not null) throw Invalid("Value and AttributeValueList cannot be used together");
        if (json.Text("ComparisonOperator") is { } comparison)
        {
            if (exists is not null) throw Invalid("Exists and ComparisonOperator cannot be used together");
            if (!hasList && value is null && comparison is not ("NULL" or "NOT_NULL"))
                throw Invalid($"Value or AttributeValueList must be used with ComparisonOperator: {comparison}");
            var values = value is { } single ? [JsonValueReader.ReadValue(single)] : ValuesOf(json);
            return new AttributeCondition(name, comparison, values).Checked(checksTypes: false);
        }
        if (hasList) throw Invalid("AttributeValueList can only be used with a ComparisonOperator");
        if (exists == false)
            return value is null ? new(name, "NULL", []) : throw Invalid("Value cannot be used when Exists is false");
        return value is { } expected
            ? new AttributeCondition(name, "EQ", [JsonValueReader.ReadValue(expected)])
            : throw Invalid($"Value must be provided when Exists is {(exists is null ? "null" : "true")}");

        TableException Invalid(string problem) => TableException.InvalidParameter($"{problem} for Attribute: {name}");
    }

    private static UpdateAction ReadAction(string name, JsonElement json)
    {
        var action = json.Text("Action");
        var path = DocumentPath.Of(name);
        JsonValueReader.CheckName(path.Attribute.Span);
        if (json.Member("Value") is not { } given)
        {
            return action == "DELETE"
                ? new UpdateAction(UpdateKind.Remove, path, null)
                : throw TableException.InvalidParameter("Only DELETE action is allowed when no attribute value is specified");
        }
        var value = JsonValueReader.ReadValue(given);
        var kind = action switch
        {
            "DELETE" when value.IsSet => UpdateKind.Delete,
            "DELETE" =>
                throw TableException.InvalidParameter($"DELETE action with value is not supported for the type {value.Type}"),
            "ADD" when value.IsSet || value.Type is AttributeType.N or AttributeType.L => UpdateKind.Add,
            "ADD" => throw TableException.InvalidParameter($"ADD action is not supported for the type {value.Type}"),
            _ => UpdateKind.Set,
        };
        return new UpdateAction(kind, path, new Expression(value));
    }
}
