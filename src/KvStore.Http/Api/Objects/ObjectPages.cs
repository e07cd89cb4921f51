using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using KvStore.Core.Objects;
using KvStore.Core.RollingUpgrade;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Objects;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Objects;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Objects;

/// <summary>
/// Stateless pagination of an object. The cursor <c>next</c> is a prefix letter followed by the last name, the last score
/// and name, a <see cref="LongNameCursor"/>, or the next index. An index is the last resort below cluster version 7, because a
/// removal from an earlier page shifts it.
/// </summary>
internal static class ObjectPages
{
    private const int UsualItems = 100;

    private const char ByName = 'n', ByScore = 's', ByPrefix = 'p', ByIndex = 'i';

    /// <param name="asked">The request.</param>
    /// <param name="type">The type that the key must have; null for any.</param>
    public static ObjectCall Call(ObjectRequest asked, ObjectType? type)
    {
        var limit = asked.Text("limit") is null ? UsualItems : (int)asked.Number("limit", 0, ObjectItemJson.MaxItems);
        var order = asked.Flag("reverse") ? PageOrder.Highest
            : type == ObjectType.SortedSet ? PageOrder.Lowest
            : PageOrder.Stored;
        var hasStart = asked.Text("from") is not null;
        var invocation = asked.Text("after") switch
        {
            null => MemberPage.Ask(asked.Key, limit, order, hasStart ? asked.Number("from", 0, uint.MaxValue) : 0),
            [ByIndex, .. var digits] when uint.TryParse(digits, CultureInfo.InvariantCulture, out var index) =>
                MemberPage.Ask(asked.Key, limit, order, index),
            [ByScore, .. var text] when type == ObjectType.SortedSet && ScoredMemberOf(text) is { } last =>
                MemberPage.AskAfter(asked.Key, limit, order, last),
            [ByPrefix, .. var text] when CursorOf(text) is { } last => MemberPage.AskAfter(asked.Key, limit, order, last),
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
            { } page => Show(page, NextOf(page, order, asked.Level)),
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

    private static string? NextOf(MemberPage page, PageOrder order, int level)
    {
        if (page.Next is not { } name) return null;
        var isByScore = page.Type == ObjectType.SortedSet && order != PageOrder.Stored;
        var isLong = name.Length > LongNameCursor.PrefixBytes;
        var needsIndex = (isLong || isByScore) && !Version7.PagesAfterMembers(level);
        if (needsIndex) return $"{ByIndex}{page.NextIndex}";
        if (isLong) return ByPrefix + Base64Url.EncodeToString(LongNameCursor.After(page, isByScore).Encode().Span);
        return isByScore
            ? ByScore + Base64Url.EncodeToString([.. page.Members[^1].Value.Span, .. name.Span])
            : ByName + Base64Url.EncodeToString(name.Span);
    }

    private static LongNameCursor? CursorOf(string text) =>
        Base64Url.IsValid(text) ? LongNameCursor.Parse(Base64Url.DecodeFromChars(text)) : null;

    /// <summary>Returns null if the text is not a score followed by a name.</summary>
    private static Member? ScoredMemberOf(string text)
    {
        if (!Base64Url.IsValid(text, out var length) || length < Score.Size) return null;
        var bytes = Base64Url.DecodeFromChars(text);
        var member = new Member(bytes.AsMemory(Score.Size), bytes.AsMemory(0, Score.Size));
        return double.IsNaN(member.Score) ? null : member;
    }

    private static IResult Show(MemberPage page, string? next)
    {
        var items = page.Members.Select(member => ObjectItem.Of(member, page.Type));
        var body = new ObjectPageResponse(page.Type.Name(), page.Size, ApiTime.Of(page.ExpiresAt), [.. items], next);
        return Results.Bytes(JsonSerializer.SerializeToUtf8Bytes(body, ApiJson.Escaping), ValueResponses.Json);
    }
}
