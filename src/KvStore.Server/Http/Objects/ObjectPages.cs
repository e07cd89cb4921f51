using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using KvStore.Commands;
using KvStore.Commands.Calls;
using KvStore.Commands.Transactions;
using KvStore.Core.Objects;
using KvStore.Server.Keys;
using Microsoft.AspNetCore.Http;

namespace KvStore.Server.Http.Objects;

/// <summary>An object, page by page. The node keeps nothing between two pages: <c>next</c> is the last name, or the next index, behind a letter.</summary>
internal static class ObjectPages
{
    private const int UsualItems = 100;
    private const char ByName = 'n', ByIndex = 'i';

    /// <param name="asked">The request.</param>
    /// <param name="type">What the key must hold; null for anything.</param>
    public static ObjectCall Call(ObjectRequest asked, ObjectType? type)
    {
        var limit = asked.Text("limit") is null ? UsualItems : (int)asked.Number("limit", 0, ItemJson.MaxItems);
        return (asked.Text("after"), type) switch
        {
            (null, { } ordered) when asked.Text("from") is not null => FromIndex(asked, ordered, limit, asked.Number("from", 0, uint.MaxValue)),
            (null, ObjectType.SortedSet) => FromIndex(asked, type.Value, limit, 0),
            (null, _) => AfterName(asked, type, limit, after: null),
            ([ByIndex, .. var digits], ObjectType.List or ObjectType.SortedSet) when uint.TryParse(digits, CultureInfo.InvariantCulture, out var index) =>
                FromIndex(asked, type.Value, limit, index),
            ([ByName, .. var name], not ObjectType.SortedSet) when Base64Url.IsValid(name) => AfterName(asked, type, limit, Base64Url.DecodeFromChars(name)),
            _ => throw ObjectRequest.Wrong("after", "the next of the page before, unchanged"),
        };
    }

    private static ObjectCall AfterName(ObjectRequest asked, ObjectType? type, int limit, ReadOnlyMemory<byte>? after) =>
        new(MemberPage.Ask(asked.Key, limit, after), answer => MemberPage.Read(answer) switch
        {
            null => ObjectRoutes.None("key"),
            { } page when type is not null && page.Type != type =>
                ValueAnswers.Of(new Problem(ObjectCalls.WrongType, ObjectCalls.OtherType) { Type = page.Type }),
            { } page => Show(page, page.Next is { } name ? ByName + Base64Url.EncodeToString(name.Span) : null),
        });

    private static ObjectCall FromIndex(ObjectRequest asked, ObjectType type, int limit, long first)
    {
        if (limit == 0) return AfterName(asked, type, limit, after: null);
        var (key, last) = (asked.Key, first + limit - 1);
        var range = type == ObjectType.List
            ? ObjectCalls.Of("LRANGE", key, Words.OfInteger(first), Words.OfInteger(last))
            : ObjectCalls.Ranks(key, first, last, asked.Flag("reverse"));
        return new ObjectCall(Transaction.Of([], [ObjectCalls.Count(key, type), ObjectCalls.Of("PEXPIRETIME", key), range]), answer =>
        {
            var parts = ((Answer.List)answer).Items;
            if (parts.OfType<Answer.Error>().FirstOrDefault() is { } wrong) return ValueAnswers.Of(ObjectEndpoints.ProblemOf(wrong));
            var members = type == ObjectType.List
                ? [.. ObjectCalls.Leaves(parts[2]).Select(element => new Member(default, ObjectCalls.Bytes(element)))]
                : ObjectCalls.Scored(parts[2]);
            var page = new MemberPage(type, ObjectCalls.Number(parts[0]), Math.Max(0, ObjectCalls.Number(parts[1])), members, Next: null);
            return page.Size == 0 ? ObjectRoutes.None("key") : Show(page, last + 1 < page.Size ? $"{ByIndex}{last + 1}" : null);
        });
    }

    private static IResult Show(MemberPage page, string? next) => Results.Bytes(
        JsonSerializer.SerializeToUtf8Bytes(new
        {
            schema = 1,
            type = page.Type.Name(),
            size = page.Size,
            expires = KeyEndpoints.Instant(page.ExpiresAt),
            items = page.Members.Select(member => ItemJson.Of(member, page.Type)),
            next,
        }),
        ValueAnswers.Json);
}
