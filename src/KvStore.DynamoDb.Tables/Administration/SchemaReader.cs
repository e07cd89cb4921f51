using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>Reads key schemas and indexes from a well-formed request, with DynamoDB's checks in their order.</summary>
internal static class SchemaReader
{
    public static List<KeyAttribute> Attributes(JsonElement json) =>
    [
        .. json.Elements("AttributeDefinitions")
            .Select(one => new KeyAttribute(one.Text("AttributeName")!, Enum.Parse<AttributeType>(one.Text("AttributeType")!))),
    ];

    /// <summary>Reads the member KeySchema of a table or an index.</summary>
    public static KeySchema Key(JsonElement json, IReadOnlyList<KeyAttribute> attributes, bool isOfGlobalIndex = false)
    {
        var elements = json.Elements("KeySchema");
        var names = elements.ConvertAll(element => element.Text("AttributeName")!);
        var keys = names.ConvertAll(name => attributes.FirstOrDefault(attribute => attribute.Name == name)
            ?? throw TableException.InvalidParameter("Some index key attributes are not defined in AttributeDefinitions. "
                + $"Keys: [{string.Join(", ", names)}], AttributeDefinitions: {Names(attributes)}"));
        if (names is [var first, var second] && first == second)
            throw TableException.Validation("Both the Hash Key and the Range Key element in the KeySchema have the same name");
        if (elements[0].Text("KeyType") != "HASH")
            throw TableException.Validation("Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
        if (!isOfGlobalIndex && elements is [_, var sort] && sort.Text("KeyType") != "RANGE")
            throw TableException.Validation("Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
        if (names.Distinct().Count() < names.Count)
            throw TableException.Validation("The KeySchema contains multiple key attributes with the same name");
        var hashes = elements.Count(element => element.Text("KeyType") == "HASH");
        if (elements.Take(hashes).Any(element => element.Text("KeyType") != "HASH"))
            throw TableException.InvalidParameter("All HASH key attributes must precede RANGE key attributes in the KeySchema");
        return KeySchema.Of(Limited(keys[..hashes], "HASH"), Limited(keys[hashes..], "RANGE"));

        static List<KeyAttribute> Limited(List<KeyAttribute> key, string type) => key.Count <= KeySchema.MaxAttributes
            ? key
            : throw TableException.InvalidParameter($"The KeySchema exceeds the maximum allowed number of {type} key attributes");
    }

    /// <summary>Reads an index. The catalogue assigns its id.</summary>
    public static IndexDefinition Index(JsonElement json, IReadOnlyList<KeyAttribute> attributes, KeySchema table, bool isGlobal)
    {
        var name = json.Text("IndexName")!;
        var key = Key(json, attributes, isGlobal);
        var projection = json.GetProperty("Projection");
        if (!isGlobal && key.Sort is null)
            throw TableException.InvalidParameter($"Index KeySchema does not have a range key for index: {name}");
        if (!isGlobal && key.Partition != table.Partition)
            throw TableException.InvalidParameter(
                $"Index KeySchema does not have the same leading hash key as table KeySchema for index: {name}. "
                + $"index hash key: {key.Partition.Name}, table hash key: {table.Partition.Name}");
        var type = projection.Text("ProjectionType") ?? throw TableException.InvalidParameter("Unknown ProjectionType: null");
        var included = projection.Elements("NonKeyAttributes").ConvertAll(attribute => attribute.GetString()!);
        if (included.Count > 0 && type != "INCLUDE")
            throw TableException.InvalidParameter($"ProjectionType is {type}, but NonKeyAttributes is specified");
        var kind = type switch { "ALL" => ProjectionType.All, "INCLUDE" => ProjectionType.Include, _ => ProjectionType.KeysOnly };
        var index = new IndexDefinition(0, name, isGlobal, key, kind) { NonKeyAttributes = included };
        return isGlobal ? index with { Settings = TableSettings.OfIndex(json) } : index;
    }

    /// <summary>Returns the distinct key attributes of a table and its indexes.</summary>
    public static List<KeyAttribute> KeyAttributes(TableDefinition table) =>
    [
        .. table.Indexes.Select(index => index.Key).Prepend(table.Key).SelectMany(key => key.Parts).Select(part => part.Attribute)
            .Distinct(),
    ];

    /// <summary>Checks the limits that concern a whole definition.</summary>
    public static void CheckLimits(TableDefinition table)
    {
        var included = table.Indexes.SelectMany(index => index.NonKeyAttributes).ToList();
        if (included.Count > ApiLimits.NonKeyAttributesOfTable)
            throw TableException.InvalidParameter("Number of projected attributes in all indexes exceeds limit of "
                + $"{ApiLimits.NonKeyAttributesOfTable}, number of projected attributes: {included.Count}");
        var names = table.AttributeDefinitions.Select(attribute => attribute.Name).Concat(included);
        if (names.Any(name => name.Length is 0 or > ApiLimits.AttributeNameLength))
            throw TableException.InvalidParameter(
                $"The name of a key attribute or projected attribute must have 1 to {ApiLimits.AttributeNameLength} characters");
    }

    public static string Names(IEnumerable<KeyAttribute> attributes) =>
        $"[{string.Join(", ", attributes.Select(attribute => attribute.Name))}]";
}
