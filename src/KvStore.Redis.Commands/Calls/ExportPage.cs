using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Calls;

/// <summary>
/// The reply of <c>KV.EXPORT</c>. Unlike a <see cref="MemberPage"/>, it has a string's value, the expiries of fields, and
/// all cells of a stream.
/// </summary>
/// <param name="Type">The key's type.</param>
/// <param name="ExpiresAt">The key's expiry in Unix milliseconds, or 0 for none.</param>
/// <param name="Value">The value of a string.</param>
/// <param name="Members">A page of an object in name order. It is empty if all fields in its range have expired.</param>
/// <param name="Next">The name after which the next page begins; null at the end.</param>
internal sealed record ExportPage(
    ObjectType Type, long ExpiresAt, ReadOnlyMemory<byte> Value, IReadOnlyList<Member> Members, ReadOnlyMemory<byte>? Next)
{
    public const string Command = "KV.EXPORT";

    /// <summary>Returns the <see cref="KeyValue.CollectionId"/> of a key. It needs cluster version 7.</summary>
    public const string IdCommand = "KV.EXPORTID";

    /// <summary>
    /// Returns the named members that a hash, a set or a sorted set has. The page has a <see cref="Next"/> if it lacks some
    /// of them because of their size, or if the key has another type. It needs cluster version 7.
    /// </summary>
    public const string NamedCommand = "KV.EXPORTNAMED";

    /// <summary>The number of members to request.</summary>
    public const int UsualCount = 1000;

    public static Invocation Ask(Key key, ReadOnlyMemory<byte>? after, int count = UsualCount) =>
        new(Command, MemberPage.Ask(key, count, after).Arguments);

    public static Invocation AskFor(Key key, IEnumerable<ReadOnlyMemory<byte>> names) => ObjectCalls.Of(NamedCommand, key, names);

    /// <summary>Parses the reply. Returns null if the key does not exist.</summary>
    public static ExportPage? Read(Reply reply) =>
        reply is Reply.List { Items: [var type, var expiresAt, var value, Reply.List members, var next] }
            ? new ExportPage(
                (ObjectType)ObjectCalls.Number(type), ObjectCalls.Number(expiresAt), ObjectCalls.Bytes(value),
                [.. members.Items.Chunk(3).Select(MemberOf)],
                next is Reply.Bytes name ? name.Value : default(ReadOnlyMemory<byte>?))
            : null;

    public Reply ToReply() => new Reply.List(
    [
        new Reply.Integer((long)Type), new Reply.Integer(ExpiresAt), new Reply.Bytes(Value),
        new Reply.List([.. Members.SelectMany(ItemsOf)]), Next is { } name ? new Reply.Bytes(name) : Reply.None,
    ]);

    private static Reply[] ItemsOf(Member member) =>
        [new Reply.Bytes(member.Name), new Reply.Bytes(member.Value), new Reply.Integer(member.ExpiresAt)];

    private static Member MemberOf(Reply[] items) =>
        new(ObjectCalls.Bytes(items[0]), ObjectCalls.Bytes(items[1])) { ExpiresAt = ObjectCalls.Number(items[2]) };
}
