using System.Globalization;
using System.Text;
using KvStore.Commands.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Commands.Objects;

/// <summary>An object page by page, in the order of the names: a member that is there all the time is on one of the pages.</summary>
internal static class MemberPages
{
    private const int PageBytes = 1024 * 1024, SmallBytes = 16 * 1024, UsualCount = 10;

    /// <summary>
    /// <c>KV.MEMBERS key count [after-name | order index]</c> answers the type, the expiry, the number of all members, the next page's index or 0, and names
    /// and values in turn, as they are stored. A string has its length, and no members. HTTP, the .NET client and exports read by it.
    /// </summary>
    public static readonly CommandDefinition[] All = [new Family("generic", type: null).Plain("KV.MEMBERS", -3, Traits.Reads, "A page of any object.", Raw)];

    /// <summary><c>key cursor [MATCH pattern] [COUNT count]</c>. As in redis-server, the options are not looked at where the key has nothing.</summary>
    public static OnObject Scan(Terms terms, Func<Member, Answer>? second)
    {
        var cursor = CursorOf(Words.BeforeZero(terms[1].Span));
        return draft =>
        {
            var (count, pattern) = draft.Count == 0 ? default : OptionsOf(terms);
            var (members, next) = draft.Bytes > SmallBytes && draft.At.Cursors is { } cursors ? Continue(draft, cursors, cursor, count) : (draft.All(), 0);
            if (pattern is { } glob) members = members.Where(member => Matches(glob.Span, member.Name.Span, draft.Work));
            return new Answer.List([new Answer.Bytes(Words.OfInteger(next)), second is null ? Answers.Names(members, null) : Answers.InTurn(members, second)]);
        };
    }

    private static OnKey Raw(Terms terms)
    {
        var count = terms.Count > 4 ? throw terms.WrongNumber() : terms.AtLeast(1, 0, "the count is a number from 0 on; nothing was done");
        var (order, index) = terms.Count < 4 ? default : (OrderOf(terms.Option(2)), terms.AtLeast(3, 0, "the index is a number from 0 on; nothing was done"));
        return (held, at) =>
        {
            if (held.Type == ObjectType.Bytes) return Decision.Only(held.Exists ? Described(held, held.Bytes.Length, next: 0, []) : Answer.None);
            var draft = new Draft(held, held.Type, at);
            var start = terms.Count == 3 ? draft.RankOf([.. terms[2].Span, 0]) : index;
            var page = Page(draft, start, count, held.Type == ObjectType.SortedSet ? order : PageOrder.Stored);
            return Decision.Only(Described(held, draft.Count, start + page.Count < draft.Count ? start + page.Count : 0, page));
        };
    }

    private static PageOrder OrderOf(string? word) => Enum.GetValues<PageOrder>().Cast<PageOrder?>()
        .FirstOrDefault(order => $"{order}".Equals(word, StringComparison.OrdinalIgnoreCase)) ?? throw RefusedException.Syntax();

    private static Answer.List Described(Held held, long size, long next, List<Member> page) => new(
    [
        new Answer.Bytes(Encoding.ASCII.GetBytes(held.Type.Name())), Answers.Of(held.ExpiresAt), Answers.Of(size), Answers.Of(next),
        Answers.InTurn(page, Answers.Value),
    ]);

    private static (IEnumerable<Member> Members, long Next) Continue(Draft draft, MemberCursors cursors, long cursor, long count)
    {
        var start = draft.RankOf(cursors.Recall(cursor));
        var page = Page(draft, start, count);
        if (start + page.Count == draft.Count) return (page, 0);
        // Of the next name only as much is kept as sets it apart from the last one.
        var next = draft.MemberAt(start + page.Count).Name.Span;
        return (page, cursors.Remember(next[..(next.CommonPrefixLength(page[^1].Name.Span) + 1)]));
    }

    private static List<Member> Page(Draft draft, long start, long count, PageOrder order = PageOrder.Stored)
    {
        var (bytes, backwards) = (0L, order == PageOrder.Highest);
        return [.. draft.Walk(new Ranks(0, draft.Count, IsByScore: order != PageOrder.Stored).Limit(start, count, backwards), backwards)
            .TakeWhile((member, index) => (bytes += Cell.Overhead + member.Name.Length + member.Value.Length) <= PageBytes || index == 0)];
    }

    private static long CursorOf(ReadOnlySpan<byte> text) => text.IsEmpty ? 0
        : Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var cursor)
            && cursor >> 64 is var high && (high == 0 || high == -1)
            ? long.CreateTruncating(cursor)
            : throw new RefusedException("invalid cursor");

    private static (long Count, ReadOnlyMemory<byte>? Pattern) OptionsOf(Terms terms)
    {
        (long Count, ReadOnlyMemory<byte>? Pattern) options = (UsualCount, default);
        for (var i = 2; i < terms.Count; i += 2)
        {
            if (terms.Option(i) == "MATCH") options.Pattern = terms[i + 1];
            else if (terms.Option(i) != "COUNT" || (options.Count = terms.Integer(i + 1)) < 1) throw RefusedException.Syntax();
        }
        return options;
    }

    private static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name, Work work)
    {
        work.Spend(pattern.Length * (name.Length + 1L) / 4);
        return GlobPattern.Matches(pattern, name);
    }
}
