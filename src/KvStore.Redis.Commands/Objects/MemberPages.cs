using System.Globalization;
using System.Text;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Streams;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// Pages through an object in name order. A member that exists throughout the scan appears on one of the pages.
/// </summary>
internal static class MemberPages
{
    private const int PageBytes = 1024 * 1024, NamedBytes = 8 * PageBytes, SmallBytes = 16 * 1024, UsualCount = 10;

    private static readonly CommandGroup Generic = new("generic", type: null);

    /// <summary>
    /// <c>KV.MEMBERS key count [after-name | order index]</c> returns the type, the expiry, the total number of members, the next
    /// page's index or 0, and alternating names and values as stored. For a string it returns the length and no members. The HTTP
    /// API and the .NET client use it. From cluster version 7, <c>order score name</c> continues a sorted set after that member,
    /// and <c>order PREFIX cursor</c> continues after a <see cref="LongNameCursor"/>.
    /// <para><c>KV.EXPORT key count [after-name]</c> returns everything that is stored; see <see cref="ExportPage"/>.</para>
    /// </summary>
    public static readonly CommandTableEntry[] All =
    [
        CommandTableEntry.Internal("KV.MEMBERS", -3, KeyPositions.One,
            arguments => Generic.CommandOf(CommandFlags.Reads | CommandFlags.NeedsMembers, Raw(arguments))),
        CommandTableEntry.Internal(ExportPage.Command, -3, KeyPositions.One,
            arguments => Generic.CommandOf(CommandFlags.Reads | CommandFlags.NeedsMembers, Export(arguments))),
        CommandTableEntry.Internal(ExportPage.NamedCommand, -2, KeyPositions.One,
            arguments => Generic.CommandOf(CommandFlags.Reads | CommandFlags.NeedsMembers, ExportNamed(arguments))),
        CommandTableEntry.Internal(ExportPage.IdCommand, 2, KeyPositions.One,
            _ => Generic.CommandOf(CommandFlags.Reads | CommandFlags.NeedsMembers, IdOf)),
    ];

    /// <summary>
    /// <c>key cursor [MATCH pattern] [COUNT count] [NOVALUES]</c>. As in redis-server, the options are not parsed if the key does
    /// not exist.
    /// </summary>
    public static OnObject Scan(Arguments arguments, Func<Member, Reply>? second)
    {
        var cursor = CursorOf(ArgumentParser.BeforeZero(arguments[1].Span));
        return draft =>
        {
            var (count, pattern, omitsValues) = draft.Count == 0 ? default : OptionsOf(arguments, draft.Type);
            var (members, next) = draft.Bytes > SmallBytes && draft.At.Cursors is { } cursors
                ? Continue(draft, cursors, cursor, count)
                : (draft.All(), 0);
            if (pattern is { } glob) members = members.Where(member => Matches(glob.Span, member.Name.Span, draft.Work));
            return new Reply.List([new Reply.Bytes(ArgumentParser.OfInteger(next)), second is null || omitsValues
                ? MemberReplies.Names(members, null) : MemberReplies.Interleaved(members, second)]);
        };
    }

    private static OnKey Raw(Arguments arguments)
    {
        var count = CountOf(arguments, maxArguments: 5);
        var order = arguments.Count < 4 ? default : OrderOf(arguments.Option(2));
        var cursor = arguments.Count == 5 && arguments.Option(3) == LongNameCursor.Keyword
            ? LongNameCursor.Parse(arguments[4]) ?? throw RefusedException.Syntax()
            : null;
        return (current, at) =>
        {
            if (current.Type == ObjectType.Bytes)
                return Decision.Only(current.Exists ? Described(current, current.Bytes.Length, next: 0, []) : Reply.None);
            var draft = new ObjectDraft(current, current.Type, at);
            if (current.Type == ObjectType.Stream) return Decision.Only(Entries(current, new(draft), arguments, order, count));
            var ordered = current.Type == ObjectType.SortedSet ? order : PageOrder.Stored;
            var start = cursor is not null ? cursor.NextIndexIn(draft, ordered)
                : arguments.Count == 3 ? IndexAfter(draft, PageOrder.Stored, score: 0, arguments[2].Span)
                : arguments.Count == 4 ? arguments.AtLeast(3, 0, "the index must be a non-negative integer; nothing was done")
                : arguments.Count == 5 ? IndexAfter(draft, ordered, arguments.Fraction(3), arguments[4].Span)
                : 0;
            var cursors = current.Type == ObjectType.Array ? draft.RankOf(ArrayCells.NameOf(0)) : 0;
            var (page, end) = Page(draft, Math.Max(start, cursors), count, ordered);
            // Clients continue after the last member of a page, so only the last page may be empty.
            while (page.Count == 0 && count > 0 && end < draft.Ranks) (page, end) = Page(draft, end, count, ordered);
            return Decision.Only(Described(current, draft.Count - cursors, end < draft.Ranks ? end : 0, page));
        };
    }

    /// <summary>Returns the index that follows a member, whether or not it still exists.</summary>
    public static long IndexAfter(ObjectDraft draft, PageOrder order, double score, ReadOnlySpan<byte> name) => order switch
    {
        PageOrder.Stored => draft.RankOf([.. name, 0]),
        PageOrder.Lowest => draft.RankByScore(score, [.. name, 0]),
        _ => draft.Ranks - draft.RankByScore(score, name),
    };

    /// <summary>A stream is paged by ID in both forms, and its next index only tells whether there is another page.</summary>
    private static Reply.List Entries(KeyValue current, StreamDraft stream, Arguments arguments, PageOrder order, long count)
    {
        var after = arguments.Count > 2 ? arguments.Id(arguments.Count - 1) : StreamId.Zero;
        var (page, hasMore) = StreamPages.Read(stream, after, order == PageOrder.Highest, count, PageBytes);
        return Described(current, stream.Length, hasMore ? 1 : 0, page);
    }

    private static OnKey Export(Arguments arguments)
    {
        var count = Math.Max(1, CountOf(arguments, maxArguments: 3));
        return (current, at) =>
        {
            if (!current.Exists) return Decision.Only(Reply.None);
            var whole = new ExportPage(current.Type, current.ExpiresAt, current.Bytes, [], Next: null);
            if (current.Type == ObjectType.Bytes) return Decision.Only(whole.ToReply());
            var draft = new ObjectDraft(current, current.Type, at);
            var (page, end) = Page(draft, arguments.Count == 3 ? draft.RankOf([.. arguments[2].Span, 0]) : 0, count);
            var next = end < draft.Ranks ? draft.MemberAt(end - 1).Name : default(ReadOnlyMemory<byte>?);
            return Decision.Only((whole with { Members = page, Next = next }).ToReply());
        };
    }

    private static OnKey ExportNamed(Arguments arguments) => (current, at) =>
    {
        if (!current.Exists) return Decision.Only(Reply.None);
        var incomplete = new ExportPage(current.Type, current.ExpiresAt, Value: default, [], Next: ReadOnlyMemory<byte>.Empty);
        if (current.Type is not (ObjectType.Hash or ObjectType.Set or ObjectType.SortedSet))
            return Decision.Only(incomplete.ToReply());
        var draft = new ObjectDraft(current, current.Type, at);
        var members = new List<Member>();
        var bytes = 0L;
        for (var i = 1; i < arguments.Count; i++)
        {
            if (draft.Find(arguments[i]) is not { } member) continue;
            members.Add(member);
            bytes += member.Name.Length + member.Value.Length;
            if (bytes > NamedBytes) return Decision.Only(incomplete.ToReply());
        }
        return Decision.Only((incomplete with { Members = members, Next = null }).ToReply());
    };

    /// <summary>Without an id, the mark that changes with every write stands in.</summary>
    private static Decision IdOf(KeyValue current, CommandContext at)
    {
        var id = current.CollectionId != 0 ? current.CollectionId : WatchedKey.Of(key: default, current).Mark;
        return Decision.Only(new Reply.Integer((long)id));
    }

    private static long CountOf(Arguments arguments, int maxArguments) => arguments.Count > maxArguments
        ? throw arguments.WrongNumber()
        : arguments.AtLeast(1, 0, "the count must be a non-negative integer; nothing was done");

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
        var (page, end) = Page(draft, draft.RankOf(cursors.Recall(cursor)), count);
        if (end == draft.Ranks) return (page, 0);
        // Keep only the shortest prefix of the next name that distinguishes it from the last one.
        var next = draft.MemberAt(end).Name.Span;
        return (page, cursors.Remember(next[..(next.CommonPrefixLength(draft.MemberAt(end - 1).Name.Span) + 1)]));
    }

    /// <summary>Returns a page and the rank that follows it. Expired fields count toward its bytes, so it may be empty.</summary>
    private static (List<Member> Members, long End) Page(
        ObjectDraft draft, long start, long count, PageOrder order = PageOrder.Stored)
    {
        var page = new List<Member>();
        var end = start;
        var bytes = 0L;
        var backwards = order == PageOrder.Highest;
        var rest = new RankRange(0, draft.Ranks, IsByScore: order != PageOrder.Stored).Limit(start, -1, backwards);
        foreach (var member in count == 0 ? [] : draft.Walk(rest, backwards))
        {
            if ((bytes += Cell.Overhead + member.Name.Length + member.Value.Length) > PageBytes && end > start) break;
            end++;
            if (draft.IsVisible(member)) page.Add(member);
            if (page.Count == count) break;
        }
        return (page, end);
    }

    private static long CursorOf(ReadOnlySpan<byte> text) => text.IsEmpty ? 0
        : Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var cursor)
            && cursor >> 64 is var high && (high == 0 || high == -1)
            ? long.CreateTruncating(cursor)
            : throw new RefusedException("invalid cursor");

    private static (long Count, ReadOnlyMemory<byte>? Pattern, bool OmitsValues) OptionsOf(Arguments arguments, ObjectType type)
    {
        (long Count, ReadOnlyMemory<byte>? Pattern, bool OmitsValues) options = (UsualCount, default, false);
        for (var i = 2; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (keyword == "NOVALUES")
                options.OmitsValues =
                    type == ObjectType.Hash ? true : throw new RefusedException("NOVALUES option can only be used in HSCAN");
            else if (keyword == "MATCH") options.Pattern = arguments[++i];
            else if (keyword != "COUNT" || (options.Count = arguments.Integer(++i)) < 1) throw RefusedException.Syntax();
        }
        return options;
    }

    private static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name, WorkBudget work)
    {
        work.Spend(pattern.Length * (name.Length + 1L) / 4);
        return GlobPattern.Matches(pattern, name);
    }
}
