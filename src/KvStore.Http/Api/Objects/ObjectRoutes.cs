using System.Globalization;
using KvStore.Core.Objects;
using KvStore.Http.Contracts.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Transactions;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Objects;

/// <summary>Maps each object request to a command. For a given path and method, the first matching form is used.</summary>
internal static class ObjectRoutes
{
    private const string Any = "objects", Hashes = "hashes", Lists = "lists", Sets = "sets", SortedSets = "sorted-sets";
    private const string Streams = "streams";

    public static readonly ObjectRoute[] All =
    [
        Page(Any, type: null),
        new(Any, "PATCH", "ttl", Expire),
        new(Any, "DELETE", null, asked => asked.Call("DEL", Done)),

        new(Hashes, "GET", "field", asked => asked.Call("HGET", Value("field"), asked.Bytes("field")))
        {
            Returns = ResponseShape.Bytes,
        },
        Page(Hashes, ObjectType.Hash),
        new(Hashes, "PUT", "field", asked => asked.Call("HSET", Done, asked.Bytes("field"), asked.Body))
        {
            Body = BodyKind.Value,
        },
        new(Hashes, "POST", "field", asked => asked.Call("HINCRBY", Sum, asked.Bytes("field"), asked.Integer("increment")))
        {
            Others = ["increment"],
            Returns = ResponseShape.Text,
        },
        Add(Hashes, ObjectType.Hash),
        new(Hashes, "DELETE", "field", asked => asked.Call("HDEL", Done, asked.Bytes("field"))),

        new(Lists, "GET", "index", asked => asked.Call("LINDEX", Value("element"), asked.Integer("index")))
        {
            Returns = ResponseShape.Bytes,
        },
        Page(Lists, ObjectType.List, "from"),
        new(Lists, "PUT", "index", asked => asked.Call("LSET", Done, asked.Integer("index"), asked.Body))
        {
            Body = BodyKind.Value,
        },
        new(Lists, "POST", "push", asked => asked.Call(asked.IsFirst("push") ? "LPUSH" : "RPUSH", Size, asked.Body))
        {
            Body = BodyKind.Value,
            Returns = ResponseShape.Of<ListSizeResponse>(),
        },
        new(Lists, "POST", "pop", asked => asked.Call(asked.IsFirst("pop") ? "LPOP" : "RPOP", Value("element")))
        {
            Returns = ResponseShape.Bytes,
        },
        Add(Lists, ObjectType.List),
        new(Lists, "DELETE", "value", RemoveElements) { Others = ["count"], Returns = ResponseShape.Of<RemovedResponse>() },

        new(Sets, "GET", "member", asked => asked.Call("SISMEMBER", answer => IsThere(answer, "member"), asked.Bytes("member"))),
        Page(Sets, ObjectType.Set),
        new(Sets, "PUT", "member", asked => asked.Call("SADD", Done, asked.Bytes("member"))),
        Add(Sets, ObjectType.Set),
        new(Sets, "DELETE", "member", asked => asked.Call("SREM", Done, asked.Bytes("member"))),

        new(SortedSets, "GET", "member", asked => asked.Call("ZSCORE", Score, asked.Bytes("member")))
        {
            Returns = ResponseShape.Text,
        },
        Page(SortedSets, ObjectType.SortedSet, "from", "reverse"),
        new(SortedSets, "PUT", "member", asked => asked.Call("ZADD", Done, asked.Score("score"), asked.Bytes("member")))
        {
            Others = ["score"],
        },
        new(SortedSets, "POST", "member", asked => asked.Call("ZINCRBY", Score, asked.Score("increment"), asked.Bytes("member")))
        {
            Others = ["increment"],
            Returns = ResponseShape.Text,
        },
        Add(SortedSets, ObjectType.SortedSet),
        new(SortedSets, "DELETE", "member", asked => asked.Call("ZREM", Done, asked.Bytes("member"))),

        Page(Streams, ObjectType.Stream, "reverse"),
        new(Streams, "POST", "field", asked => asked.Call("XADD", Id, ObjectCalls.Word("*"), asked.Bytes("field"), asked.Body))
        {
            Body = BodyKind.Value,
            Returns = ResponseShape.Text,
        },
        new(Streams, "DELETE", "id", asked => asked.Call("XDEL", Done, asked.EntryId("id"))),
    ];

    public static IResult None(string what) => ValueResponses.NotFound($"there is no such {what}");

    private static ObjectRoute Page(string kind, ObjectType? type, params string[] others) =>
        new(kind, "GET", null, asked => ObjectPages.Call(asked, type))
        {
            Others = ["limit", "after", .. others],
            Returns = ResponseShape.Of<ObjectPageResponse>(),
        };

    private static ObjectRoute Add(string kind, ObjectType type) => new(kind, "POST", null, asked =>
        new ObjectCall(
            ObjectCalls.Add(asked.Key, type, ObjectItemJson.Read(asked.Body, type)),
            type == ObjectType.List ? Size : Added))
    {
        Body = BodyKind.Items,
        Returns = type == ObjectType.List ? ResponseShape.Of<ListSizeResponse>() : ResponseShape.Of<AddedResponse>(),
    };

    private static ObjectCall RemoveElements(ObjectRequest asked) =>
        asked.Call(
            "LREM", Removed,
            ArgumentParser.OfInteger(asked.Text("count") is null ? 0 : asked.Number("count", 1, int.MaxValue)),
            asked.Bytes("value"));

    /// <summary>
    /// Sets or removes the expiry. PERSIST needs EXISTS, because it returns 0 both for no key and for no expiry.
    /// </summary>
    private static ObjectCall Expire(ObjectRequest asked) => asked.Text("ttl") == "none"
        ? new ObjectCall(
            Transaction.Of([], [ObjectCalls.Of("EXISTS", asked.Key), ObjectCalls.Of("PERSIST", asked.Key)]),
            answer => IsThere(ObjectCalls.Leaves(answer).First(), "key"))
        : asked.Call("EXPIRE", answer => IsThere(answer, "key"), ArgumentParser.OfInteger(asked.Number("ttl", 1, uint.MaxValue)));

    private static IResult Done(Reply answer) => Results.NoContent();

    private static IResult IsThere(Reply answer, string what) =>
        ObjectCalls.Number(answer) == 0 ? None(what) : Results.NoContent();

    private static IResult Sum(Reply answer) => Results.Text(ObjectCalls.Number(answer).ToString(CultureInfo.InvariantCulture));

    private static IResult Id(Reply answer) => Results.Text(ObjectCalls.Bytes(answer).Span, "text/plain; charset=utf-8");

    private static IResult Score(Reply answer) =>
        ObjectCalls.IsNothing(answer) ? None("member") : Results.Text(ObjectCalls.TextOf(ObjectCalls.Fraction(answer)));

    private static Func<Reply, IResult> Value(string what) =>
        answer => ObjectCalls.IsNothing(answer) ? None(what) : Results.Bytes(ObjectCalls.Bytes(answer), ValueResponses.Bytes);

    private static IResult Size(Reply answer) => ApiResults.Of(new ListSizeResponse(ObjectCalls.Number(answer)));

    private static IResult Added(Reply answer) => ApiResults.Of(new AddedResponse(ObjectCalls.Number(answer)));

    private static IResult Removed(Reply answer) => ApiResults.Of(new RemovedResponse(ObjectCalls.Number(answer)));
}
