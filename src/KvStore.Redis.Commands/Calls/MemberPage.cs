using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Calls;

/// <summary>The reply of <c>KV.MEMBERS</c>: a consistent view of a key's metadata and one page of its members.</summary>
/// <param name="Type">The key's type. A string has no members.</param>
/// <param name="Size">The total number of members, or a string's length in bytes.</param>
/// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
/// <param name="Members">The page. It has fewer members than requested if they are large.</param>
/// <param name="Next">The name after which the next page begins, which may be empty; null at the end.</param>
internal sealed record MemberPage(
    ObjectType Type, long Size, long ExpiresAt, IReadOnlyList<Member> Members, ReadOnlyMemory<byte>? Next)
{
    /// <summary>The index at which the next page begins, or 0 at the end.</summary>
    public long NextIndex { get; private init; }

    public static Invocation Ask(Key key, int count, PageOrder order, long index) =>
        Ask(key, count, order, ArgumentParser.OfInteger(index));

    /// <summary>Asks for the page that starts at an index, or for a stream's entries after an ID.</summary>
    public static Invocation Ask(Key key, int count, PageOrder order, ReadOnlyMemory<byte> position) =>
        ObjectCalls.Of("KV.MEMBERS", key, ArgumentParser.OfInteger(count), Encoding.ASCII.GetBytes($"{order}"), position);

    /// <summary>Asks for the page of a sorted set that follows a member and its score. Needs cluster version 7.</summary>
    public static Invocation AskAfter(Key key, int count, PageOrder order, Member last) => ObjectCalls.Of(
        "KV.MEMBERS", key, ArgumentParser.OfInteger(count), ObjectCalls.Word($"{order}"), ObjectCalls.Word(last.Score),
        last.Name);

    /// <summary>Asks for the page that follows a member with a long name. Needs cluster version 7.</summary>
    public static Invocation AskAfter(Key key, int count, PageOrder order, LongNameCursor last) => ObjectCalls.Of(
        "KV.MEMBERS", key, ArgumentParser.OfInteger(count), ObjectCalls.Word($"{order}"),
        ObjectCalls.Word(LongNameCursor.Keyword), last.Encode());

    public static Invocation Ask(Key key, int count, ReadOnlyMemory<byte>? after) =>
        ObjectCalls.Of(
            "KV.MEMBERS", key, after is { } name ? [ArgumentParser.OfInteger(count), name] : [ArgumentParser.OfInteger(count)]);

    /// <summary>Parses the reply. Returns null if the key does not exist.</summary>
    public static MemberPage? Read(Reply reply)
    {
        if (reply is not Reply.List { Items: [var type, var expiresAt, var size, var next, var pairs] }) return null;
        var name = Encoding.ASCII.GetString(ObjectCalls.Bytes(type).Span);
        Member[] members =
            [.. ObjectCalls.Leaves(pairs).Select(ObjectCalls.Bytes).Chunk(2).Select(pair => new Member(pair[0], pair[1]))];
        return new MemberPage(
            Enum.GetValues<ObjectType>().Single(known => known.Name() == name), ObjectCalls.Number(size),
            ObjectCalls.Number(expiresAt), members,
            ObjectCalls.Number(next) != 0 && members is [.., var last] ? last.Name : default(ReadOnlyMemory<byte>?))
        {
            NextIndex = ObjectCalls.Number(next),
        };
    }
}

/// <summary>The order of the members in a <see cref="MemberPage"/>. The names are the keywords of <c>KV.MEMBERS</c>.</summary>
internal enum PageOrder
{
    /// <summary>By name; a list by index, and a stream by ID.</summary>
    Stored,

    /// <summary>A sorted set by ascending score.</summary>
    Lowest,

    /// <summary>A sorted set by descending score, or a stream by descending ID.</summary>
    Highest,
}
