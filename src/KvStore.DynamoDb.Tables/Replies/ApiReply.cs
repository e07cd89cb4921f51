using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Replies;

/// <summary>The result of an operation.</summary>
/// <param name="WriteMembers">Writes the members of the reply's JSON object.</param>
/// <param name="Error">Null for a success.</param>
internal readonly record struct ApiReply(Action<Utf8JsonWriter> WriteMembers, ErrorReply? Error = null)
{
    public static readonly ApiReply Empty = new(_ => { });

    public static ApiReply Of(ErrorReply error) => new(error.WriteMembers, error);

    /// <summary>Returns a reply with those members that are not null.</summary>
    public static ApiReply Of(params (string Name, JsonNode? Value)[] members) => new(json =>
    {
        foreach (var (name, value) in members)
        {
            if (value is null) continue;
            json.WritePropertyName(name);
            value.WriteTo(json);
        }
    });
}

/// <summary>Builds the parts of replies, in which DynamoDB omits what is null.</summary>
internal static class ReplyJson
{
    public static JsonObject Object(params (string Name, JsonNode? Value)[] members) =>
        new(members.Where(member => member.Value is not null).Select(member => KeyValuePair.Create(member.Name, member.Value)));

    public static JsonArray List(IEnumerable<JsonNode?> elements) => new([.. elements]);

    public static void WriteItem(this Utf8JsonWriter json, ReadOnlySpan<byte> name, Item? item)
    {
        if (item is null) return;
        json.WritePropertyName(name);
        ItemJson.Write(json, item);
    }

    public static void WriteItems(this Utf8JsonWriter json, string name, IEnumerable<Item> items)
    {
        json.WriteStartArray(name);
        foreach (var item in items) ItemJson.Write(json, item);
        json.WriteEndArray();
    }

    /// <summary>Writes the capacity of a request with several parts, as a sum for each table.</summary>
    public static void WriteCapacities(
        this Utf8JsonWriter json, IEnumerable<(string Table, ConsumedCapacity? Capacity)> parts, CapacityDetail detail)
    {
        if (detail == CapacityDetail.None) return;
        json.WriteStartArray("ConsumedCapacity"u8);
        foreach (var table in parts.Where(part => part.Capacity is not null).GroupBy(part => part.Table, part => part.Capacity!))
            table.Aggregate((sum, next) => sum.Plus(next)).WriteJson(json, table.Key, detail);
        json.WriteEndArray();
    }
}
