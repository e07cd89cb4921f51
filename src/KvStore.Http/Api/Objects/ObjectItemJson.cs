using System.Text;
using System.Text.Json;
using KvStore.Core.Objects;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Objects;
using KvStore.Node.Memory;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Streams;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Objects;

/// <summary>
/// The JSON format of an object's items. Bytes are a string if they are valid UTF-8, and otherwise <c>{"base64":"..."}</c>.
/// <para>Invariant: posting a page unchanged creates the same items. The entries of a stream are not posted in pages.</para>
/// </summary>
internal static class ObjectItemJson
{
    /// <summary>The maximum number of items in a page or a request.</summary>
    public const int MaxItems = 1000;

    /// <summary>
    /// More tokens than <see cref="MaxItems"/> items can have. A parsed token takes many times its size in memory.
    /// </summary>
    private const int MaxTokens = 20 * MaxItems;

    /// <exception cref="BadHttpRequestException">The body is not a list of items of this type.</exception>
    public static Member[] Read(ReadOnlyMemory<byte> body, ObjectType type)
    {
        try
        {
            var reader = new Utf8JsonReader(body.Span);
            for (var tokens = 0; reader.Read(); tokens++)
            {
                if (tokens == MaxTokens) throw Wrong(type);
            }
            using var json = JsonMemory.Parse(body, parsedBytes: 0, static bytes => JsonDocument.Parse(bytes));
            CheckFields(json.RootElement);
            var items = json.RootElement.GetProperty("items");
            return items.GetArrayLength() is > 0 and <= MaxItems
                ? [.. items.EnumerateArray().Select(item => MemberOf(item, type))]
                : throw Wrong(type);
        }
        catch (Exception problem)
            when (problem is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw Wrong(type);
        }
    }

    /// <summary>The fields of a page are accepted, so that it can be written back. Any other is probably a parameter.</summary>
    private static void CheckFields(JsonElement body)
    {
        var unused = new HashSet<string> { "items", "schema", "type", "size", "expires", "next" };
        foreach (var field in body.EnumerateObject())
        {
            if (!unused.Remove(field.Name))
                throw new BadHttpRequestException($"The body cannot have this '{field.Name}'. Put parameters into the URL.");
        }
    }

    private static Member MemberOf(JsonElement item, ObjectType type) => (type, item.GetPropertyCount()) switch
    {
        (ObjectType.Hash, 2) => new Member(BytesOf(item.GetProperty("field")), BytesOf(item.GetProperty("value"))),
        (ObjectType.List, 1) => new Member(default, BytesOf(item.GetProperty("value"))),
        (ObjectType.Set, 1) => new Member(BytesOf(item.GetProperty("member")), default),
        (ObjectType.SortedSet, 2) when ObjectCalls.ScoreOf(item.GetProperty("score").ToString()) is { } score =>
            new Member(BytesOf(item.GetProperty("member")), Score.Write(score)),
        _ => throw Wrong(type),
    };

    private static byte[] BytesOf(JsonElement given) =>
        given.ValueKind == JsonValueKind.String
            ? Encoding.UTF8.GetBytes(given.GetString()!)
            : given.GetProperty("base64").GetBytesFromBase64();

    private static BadHttpRequestException Wrong(ObjectType type)
    {
        var text = "TEXT"u8.ToArray();
        var member = new Member(text, type == ObjectType.SortedSet ? Score.Write(1) : text);
        var example = JsonSerializer.Serialize(ObjectItem.Of(member, type), ApiJson.Options);
        return new BadHttpRequestException(
            $$"""The body must be JSON like {"items":[{{example}}]}, with 1 to {{MaxItems}} items.""");
    }
}
