using System.Globalization;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Calls;

/// <summary>Builds commands on objects and parses their replies, for the HTTP API and the .NET client.</summary>
internal static class ObjectCalls
{
    /// <summary>The error code for a key of another type.</summary>
    public const string WrongType = "WRONGTYPE";

    public const string OtherType = "The key holds another type. Nothing was changed. Use a call for that type, or another key.";

    public static Invocation Of(string name, Key key, params IEnumerable<ReadOnlyMemory<byte>> arguments) =>
        new(name, [key.Memory, .. arguments]);

    /// <summary>
    /// Adds members. The reply is the number of new members, or a list's length. List elements are appended, and their names are
    /// ignored.
    /// </summary>
    public static Invocation Add(Key key, ObjectType type, IEnumerable<Member> members) => type switch
    {
        ObjectType.Hash => Of("HSET", key, members.SelectMany(member => new[] { member.Name, member.Value })),
        ObjectType.List => Of("RPUSH", key, members.Select(member => member.Value)),
        ObjectType.Set => Of("SADD", key, members.Select(member => member.Name)),
        ObjectType.SortedSet => Of("ZADD", key, members.SelectMany(member => new[] { Word(member.Score), member.Name })),
        _ => throw new ArgumentOutOfRangeException(nameof(type)),
    };

    public static Invocation Count(Key key, ObjectType type) => Of(
        type switch
        {
            ObjectType.Hash => "HLEN",
            ObjectType.List => "LLEN",
            ObjectType.Set => "SCARD",
            ObjectType.SortedSet => "ZCARD",
            ObjectType.Stream => "XLEN",
            ObjectType.Array => "ARCOUNT",
            _ => "STRLEN",
        },
        key);

    /// <summary>Reads an inclusive rank range of a sorted set. <see cref="Scored"/> parses the reply.</summary>
    public static Invocation Ranks(Key key, long first, long last, bool descending) =>
        Of(descending ? "ZREVRANGE" : "ZRANGE", key, ArgumentParser.OfInteger(first),
            ArgumentParser.OfInteger(last), Word("WITHSCORES"));

    /// <summary>Returns whether the command is known to be read-only.</summary>
    public static bool OnlyReads(Invocation invocation) =>
        CommandTable.TryParse(invocation, out var command, out _) && command is KeyCommand { Access: AccessMode.Reads };

    public static ReadOnlyMemory<byte> Word(string text) => Encoding.ASCII.GetBytes(text);

    public static ReadOnlyMemory<byte> Word(double score) => Word(TextOf(score));

    public static string TextOf(double score) =>
        double.IsInfinity(score) ? score > 0 ? "inf" : "-inf" : score.ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses a score. Returns null if the text is not one.</summary>
    public static double? ScoreOf(string text) => text.Trim() switch
    {
        "inf" or "+inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        _ => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var score) && double.IsFinite(score)
            ? score
            : null,
    };

    public static long Number(Reply reply) => ((Reply.Integer)Plain(reply)).Value;

    public static ReadOnlyMemory<byte> Bytes(Reply reply) => ((Reply.Bytes)Plain(reply)).Value;

    public static bool IsNothing(Reply reply) => Plain(reply) is Reply.Nothing;

    public static double Fraction(Reply reply) => ScoreOf(Encoding.ASCII.GetString(Bytes(reply).Span))!.Value;

    /// <summary>Flattens a reply, because the grouping of pairs depends on the RESP version.</summary>
    public static IEnumerable<Reply> Leaves(Reply reply) =>
        Plain(reply) is Reply.List list ? list.Items.SelectMany(Leaves) : [reply];

    public static Member[] Scored(Reply reply) =>
        [.. Leaves(reply).Chunk(2).Select(pair => new Member(Bytes(pair[0]), Score.Write(Fraction(pair[1]))))];

    private static Reply Plain(Reply reply) => reply is Reply.Marked marked ? Plain(marked.Plain) : reply;
}
