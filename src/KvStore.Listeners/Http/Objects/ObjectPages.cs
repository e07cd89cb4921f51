using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using KvStore.Commands.Calls;
using KvStore.Core.Objects;
using KvStore.Listeners.Keys;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Http.Objects;

/// <summary>
/// Stateless pagination of an object. The cursor <c>next</c> is a prefix letter followed by the last name or the next index.
/// </summary>
internal static class ObjectPages
{
    private const int UsualItems = 100;

    /// <summary>A longer name would not leave room for the key in the next URL.</summary>
    private const int LongestName = 1024;

    private const char ByName = 'n', ByIndex = 'i';

    /// <param name="asked">The request.</param>
    /// <param name="type">The type that the key must have; null for any.</param>
    public static ObjectCall Call(ObjectRequest asked, ObjectType? type)
    {
        var limit = asked.Text("limit") is null ? UsualItems : (int)asked.Number("limit", 0, ObjectItemJson.MaxItems);
        var order = asked.Flag("reverse") ? PageOrder.Highest
            : type == ObjectType.SortedSet ? PageOrder.Lowest
            : PageOrder.Stored;
        var hasStart = asked.Text("from") is not null;
        var goesByIndex = hasStart || type == ObjectType.SortedSet;
        var invocation = asked.Text("after") switch
        {
            null => MemberPage.Ask(asked.Key, limit, order, hasStart ? asked.Number("from", 0, uint.MaxValue) : 0),
            [ByIndex, .. var digits] when uint.TryParse(digits, CultureInfo.InvariantCulture, out var index) =>
                MemberPage.Ask(asked.Key, limit, order, index),
            [ByName, .. var id] when type == ObjectType.Stream && Base64Url.IsValid(id) =>
                MemberPage.Ask(asked.Key, limit, order, Base64Url.DecodeFromChars(id)),
            [ByName, .. var name] when order == PageOrder.Stored && Base64Url.IsValid(name) =>
                MemberPage.Ask(asked.Key, limit, Base64Url.DecodeFromChars(name)),
            _ => throw ObjectRequest.Wrong("after", "the 'next' value of the previous page, unchanged"),
        };
        return new ObjectCall(invocation, answer => MemberPage.Read(answer) switch
        {
            null => ObjectRoutes.None("key"),
            { } page when type is not null && page.Type != type =>
                ValueResponses.Of(new Problem(ObjectCalls.WrongType, ObjectCalls.OtherType) { Type = page.Type }),
            { } page => Show(page, NextOf(page, goesByIndex)),
        })
        {
            CountsAs = type switch
            {
                ObjectType.Hash => "HGETALL",
                ObjectType.List => "LRANGE",
                ObjectType.Set => "SMEMBERS",
                ObjectType.SortedSet => "ZRANGE",
                ObjectType.Stream => "XRANGE",
                _ => null,
            },
        };
    }

    private static string? NextOf(MemberPage page, bool goesByIndex) => page.Next is not { } name ? null
        : goesByIndex || name.Length > LongestName ? $"{ByIndex}{page.NextIndex}"
        : ByName + Base64Url.EncodeToString(name.Span);

    private static IResult Show(MemberPage page, string? next) => Results.Bytes(
        JsonSerializer.SerializeToUtf8Bytes(new
        {
            schema = 1,
            type = page.Type.Name(),
            size = page.Size,
            expires = KeyEndpoints.Instant(page.ExpiresAt),
            items = page.Members.Select(member => ObjectItemJson.Of(member, page.Type)),
            next,
        }),
        ValueResponses.Json);
}
