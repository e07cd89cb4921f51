using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Numbers;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Builds replies from members. A reply that grows too large throws a <see cref="RefusedException"/>.</summary>
internal static class MemberReplies
{
    public static readonly Reply NoList = new Reply.Marked(ReplyMark.NoList, Reply.None);

    private static readonly Reply.Error TooLarge = new(
        "ERR",
        $"the reply has more than {CommandLimits.MaxAtomicBytes} bytes; nothing was changed. "
        + "Ask for fewer members, or use HSCAN, SSCAN or ZSCAN.");

    public static Reply Of(long number) => new Reply.Integer(number);

    public static Reply Of(bool truth) => truth ? Reply.One : Reply.Zero;

    public static Reply Fraction(double number) =>
        new Reply.Marked(ReplyMark.Fraction, new Reply.Bytes(DoubleText.Write(number)));

    public static Reply Name(Member member) => new Reply.Bytes(member.Name);

    public static Reply Value(Member member) => new Reply.Bytes(member.Value);

    public static Reply Score(Member member) => Fraction(member.Score);

    /// <param name="items">The items, produced lazily.</param>
    /// <param name="count">The number of items if known, so that too many are refused before any is read.</param>
    public static Reply.List List(IEnumerable<Reply> items, long count = 0)
    {
        var gathered = new ReplyCollector();
        return count <= ReplyCollector.MaxItems && items.All(gathered.TryAdd)
            ? new Reply.List(gathered.All)
            : throw new RefusedException(TooLarge);
    }

    /// <summary>Returns a list with one string of each member, as <see cref="PackedStrings"/> if they fit.</summary>
    public static Reply.List Strings(IEnumerable<Member> members, Func<Member, ReadOnlyMemory<byte>> stringOf, long count)
    {
        if (count is < PackedStrings.MinCount or > PackedStrings.MaxCount) return List(RepliesOf(members), count);
        using var packed = new PackedStrings.Builder();
        using var next = members.GetEnumerator();
        while (next.MoveNext())
        {
            var isPacked = packed.TryAdd(stringOf(next.Current).Span);

            // The members are not enumerated a second time, because that is metered.
            if (!isPacked) return List(packed.Build().Concat(RepliesOf(FromCurrent(next))));
        }
        return new Reply.List(packed.Build());

        IEnumerable<Reply> RepliesOf(IEnumerable<Member> some) => some.Select(member => new Reply.Bytes(stringOf(member)));
    }

    public static Reply Set(IEnumerable<Member> members, long count = 0) =>
        new Reply.Marked(ReplyMark.Members, Names(members, second: null, count));

    /// <summary>Returns a list that alternates names and their associated values.</summary>
    public static Reply.List Interleaved(IEnumerable<Member> members, Func<Member, Reply> second, long count = 0) =>
        List(members.SelectMany(member => new[] { Name(member), second(member) }), 2 * count);

    /// <summary>Returns the names, each paired with an associated value if a selector is given.</summary>
    public static Reply Names(IEnumerable<Member> members, Func<Member, Reply>? second, long count = 0) =>
        second is null
            ? Strings(members, static member => member.Name, count)
            : new Reply.Marked(ReplyMark.Couples, Interleaved(members, second, count));

    private static IEnumerable<Member> FromCurrent(IEnumerator<Member> members)
    {
        do yield return members.Current;
        while (members.MoveNext());
    }
}
