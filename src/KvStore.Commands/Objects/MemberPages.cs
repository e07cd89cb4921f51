using System.Globalization;
using System.Text;
using KvStore.Commands.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Commands.Objects;

/// <summary>
/// Pages through an object in name order. A member that exists throughout the scan appears on one of the pages.
/// </summary>
internal static class MemberPages
{
    private const int PageBytes = 1024 * 1024, SmallBytes = 16 * 1024, UsualCount = 10;

    private static readonly CommandGroup Generic = new("generic", type: null);

    /// <summary>
    /// <c>KV.MEMBERS key count [after-name | order index]</c> returns the type, the expiry, the total number of members, the next
    /// page's index or 0, and alternating names and values as stored. For a string it returns the length and no members. The HTTP
    /// API, the .NET client and exports use it.
    /// </summary>
    public static readonly CommandDefinition[] All =
    [
        CommandDefinition.Internal("KV.MEMBERS", -3, KeyRange.One,
            arguments => Generic.CommandOf(CommandFlags.Reads | CommandFlags.NeedsMembers, Raw(arguments))),
    ];

    /// <summary>
    /// <c>key cursor [MATCH pattern] [COUNT count]</c>. As in redis-server, the options are not parsed if the key does not exist.
    /// </summary>
    public static OnObject Scan(Arguments arguments, Func<Member, Reply>? second)
    {
        var cursor = CursorOf(ArgumentParser.BeforeZero(arguments[1].Span));
        return draft =>
        {
            var (count, pattern) = draft.Count == 0 ? default : OptionsOf(arguments);
            var (members, next) = draft.Bytes > SmallBytes && draft.At.Cursors is { } cursors
                ? Continue(draft, cursors, cursor, count)
                : (draft.All(), 0);
            if (pattern is { } glob) members = members.Where(member => Matches(glob.Span, member.Name.Span, draft.Work));
            return new Reply.List([new Reply.Bytes(ArgumentParser.OfInteger(next)), second is null
                ? MemberReplies.Names(members, null) : MemberReplies.Interleaved(members, second)]);
        };
    }

    private static OnKey Raw(Arguments arguments)
    {
        var count = arguments.Count > 4
            ? throw arguments.WrongNumber()
            : arguments.AtLeast(1, 0, "the count must be a non-negative integer; nothing was done");
        var (order, index) = arguments.Count < 4
            ? default
            : (OrderOf(arguments.Option(2)),
                arguments.AtLeast(3, 0, "the index must be a non-negative integer; nothing was done"));
        return (current, at) =>
        {
            if (current.Type == ObjectType.Bytes)
                return Decision.Only(current.Exists ? Described(current, current.Bytes.Length, next: 0, []) : Reply.None);
            var draft = new ObjectDraft(current, current.Type, at);
            var start = arguments.Count == 3 ? draft.RankOf([.. arguments[2].Span, 0]) : index;
            var page = Page(draft, start, count, current.Type == ObjectType.SortedSet ? order : PageOrder.Stored);
            return Decision.Only(
                Described(current, draft.Count, start + page.Count < draft.Count ? start + page.Count : 0, page));
        };
    }

    private static PageOrder OrderOf(string? keyword) => Enum.GetValues<PageOrder>().Cast<PageOrder?>()
        .FirstOrDefault(order => $"{order}".Equals(keyword, StringComparison.OrdinalIgnoreCase))
        ?? throw RefusedException.Syntax();

    private static Reply.List Described(KeyValue current, long size, long next, List<Member> page) => new(
        [
            new Reply.Bytes(Encoding.ASCII.GetBytes(current.Type.Name())), MemberReplies.Of(current.ExpiresAt),
            MemberReplies.Of(size), MemberReplies.Of(next), MemberReplies.Interleaved(page, MemberReplies.Value),
        ]);

    private static (IEnumerable<Member> Members, long Next) Continue(
        ObjectDraft draft, MemberCursors cursors, long cursor, long count)
    {
        var start = draft.RankOf(cursors.Recall(cursor));
        var page = Page(draft, start, count);
        if (start + page.Count == draft.Count) return (page, 0);
        // Keep only the shortest prefix of the next name that distinguishes it from the last one.
        var next = draft.MemberAt(start + page.Count).Name.Span;
        return (page, cursors.Remember(next[..(next.CommonPrefixLength(page[^1].Name.Span) + 1)]));
    }

    private static List<Member> Page(ObjectDraft draft, long start, long count, PageOrder order = PageOrder.Stored)
    {
        var (bytes, backwards) = (0L, order == PageOrder.Highest);
        return [.. draft
            .Walk(new RankRange(0, draft.Count, IsByScore: order != PageOrder.Stored).Limit(start, count, backwards), backwards)
            .TakeWhile((member, index) =>
                (bytes += Cell.Overhead + member.Name.Length + member.Value.Length) <= PageBytes || index == 0)];
    }

    private static long CursorOf(ReadOnlySpan<byte> text) => text.IsEmpty ? 0
        : Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var cursor)
            && cursor >> 64 is var high && (high == 0 || high == -1)
            ? long.CreateTruncating(cursor)
            : throw new RefusedException("invalid cursor");

    private static (long Count, ReadOnlyMemory<byte>? Pattern) OptionsOf(Arguments arguments)
    {
        (long Count, ReadOnlyMemory<byte>? Pattern) options = (UsualCount, default);
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (arguments.Option(i) == "MATCH") options.Pattern = arguments[i + 1];
            else if (arguments.Option(i) != "COUNT" || (options.Count = arguments.Integer(i + 1)) < 1)
                throw RefusedException.Syntax();
        }
        return options;
    }

    private static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name, WorkBudget work)
    {
        work.Spend(pattern.Length * (name.Length + 1L) / 4);
        return GlobPattern.Matches(pattern, name);
    }
}
