using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using KvStore.Http.Contracts;

namespace KvStore.Cli;

/// <summary>Builds a response of the HTTP API from the fields that matter to a test. The rest is null, empty or 0.</summary>
internal static class PartialResponse
{
    public static T Of<T>(object fields) => Complete(typeof(T), fields).Deserialize<T>(ApiJson.Options)!;

    /// <param name="type">The record of the response.</param>
    /// <param name="fields">An anonymous object, or its JSON.</param>
    public static JsonNode Complete(Type type, object fields)
    {
        var given = fields is string json ? JsonNode.Parse(json) : JsonSerializer.SerializeToNode(fields);
        return Filled(ApiJson.Options.GetTypeInfo(type), given);
    }

    private static JsonNode Filled(JsonTypeInfo type, JsonNode? given) => type.Kind switch
    {
        JsonTypeInfoKind.Object => FilledObject(type, given?.AsObject() ?? []),
        JsonTypeInfoKind.Enumerable => new JsonArray(
            [.. (given?.AsArray() ?? []).Select(item => Filled(ApiJson.Options.GetTypeInfo(type.ElementType!), item))]),
        _ when given is not null => given.DeepClone(),
        _ when type.Type == typeof(string) => JsonValue.Create(""),
        _ => JsonSerializer.SerializeToNode(Activator.CreateInstance(type.Type), type)!,
    };

    private static JsonObject FilledObject(JsonTypeInfo type, JsonObject given)
    {
        Assert.Empty(given.Select(field => field.Key).Except(type.Properties.Select(property => property.Name)));
        var filled = new JsonObject();
        foreach (var property in type.Properties.Where(property => property.IsRequired || given.ContainsKey(property.Name)))
        {
            var value = given[property.Name];
            var staysNull = value is null && property.IsSetNullable;
            filled[property.Name] = staysNull ? null : Filled(ApiJson.Options.GetTypeInfo(property.PropertyType), value);
        }
        return filled;
    }
}
