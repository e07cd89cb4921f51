using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Command bodies that several types share.</summary>
internal static class SharedCommands
{
    public const string NoKeys = "numkeys should be greater than 0", NegativeLimit = "LIMIT can't be negative";

    public static OnObject Count(Arguments arguments) => static draft => MemberReplies.Of(draft.Count);

    public static OnObject Has(Arguments arguments) => draft => MemberReplies.Of(draft.Has(arguments[1]));

    public static OnObject Remove(Arguments arguments) => draft => MemberReplies.Of(arguments.From(1).Count(draft.Remove));

    /// <summary><c>key [count [option]]</c>. With a negative count, a member may be returned more than once.</summary>
    /// <param name="arguments">The arguments.</param>
    /// <param name="option">The keyword that requests more than the names, or null if there is none.</param>
    /// <param name="second">Returns the additional value that the option requests.</param>
    public static OnObject Random(Arguments arguments, string? option = null, Func<Member, Reply>? second = null)
    {
        if (arguments.Count == 1)
            return static draft => draft.Count == 0 ? Reply.None : MemberReplies.Name(Choose(draft, 1, repeats: true).First());
        if (arguments.Count > 2 && option is null) throw RefusedException.Syntax();
        var wanted = arguments.Signed(1);
        if (arguments.Count > 3 || (arguments.Count == 3 && arguments.Option(2) != option)) throw RefusedException.Syntax();
        if (arguments.Count == 3 && Math.Abs(wanted) > long.MaxValue / 2) throw new RefusedException("value is out of range");
        return draft =>
        {
            var count = draft.Count == 0 ? 0 : Math.Abs(Math.Min(wanted, draft.Count));
            return MemberReplies.Names(Choose(draft, count, repeats: wanted < 0), arguments.Count == 3 ? second : null, count);
        };
    }

    /// <summary>Chooses random members.</summary>
    public static IEnumerable<Member> Choose(ObjectDraft draft, long count, bool repeats)
    {
        if (draft.Count == draft.Ranks) return InRankOrder(draft, Draw(draft.Count).Take((int)count), count);
        // A draw may hit an expired field. If a large share of the fields is needed, it is cheaper to read them all.
        if (count < draft.Count / 4) return Draw(draft.Ranks).Select(draft.MemberAt).Where(draft.IsVisible).Take((int)count);
        var all = new Lazy<List<Member>>(() => [.. draft.All()]);
        return Draw(draft.Count).Take((int)count).Select(index => all.Value[(int)index]);

        IEnumerable<long> Draw(long below) =>
            repeats ? Enumerable.Range(0, int.MaxValue).Select(_ => draft.Random.Below(below)) : draft.Random.Shuffle(below);
    }

    /// <summary>Reads all members in rank order before it returns the first, so that no page is read twice.</summary>
    private static IEnumerable<Member> InRankOrder(ObjectDraft draft, IEnumerable<long> ranks, long count)
    {
        const int bytesPerDraw = 56;
        if (!draft.Work.Hold(bytesPerDraw * count)) throw new RefusedException(WorkBudget.OverBudget);
        // LINQ's sorting would need several times this memory, and leave it in the shared pool.
        var drawn = new long[count];
        var places = new int[count];
        var indexes = new int[count];
        var length = 0;
        foreach (var rank in ranks)
        {
            drawn[length] = rank;
            places[length] = length;
            length++;
        }
        Array.Sort(drawn, places, 0, length);
        var distinct = new List<Member>((int)Math.Min(count, draft.Ranks));
        for (var i = 0; i < length; i++)
        {
            if (i == 0 || drawn[i] != drawn[i - 1]) distinct.Add(draft.MemberAt(drawn[i]));
            indexes[places[i]] = distinct.Count - 1;
        }
        for (var i = 0; i < length; i++) yield return distinct[indexes[i]];
    }

    /// <summary><c>numkeys key... low|high [COUNT count]</c>: pops from the first key that has members.</summary>
    public static OnObjects PopFirst(
        Arguments arguments, ObjectType type, string low, string high, Func<ObjectDraft, long, bool, Reply> pop)
    {
        var keys = (int)Math.Min(arguments.AtLeast(0, 1, NoKeys), arguments.Count);
        var isHigh = arguments.Either(keys + 1, high, low);
        var hasCount = arguments.Count > keys + 2 && arguments.Option(keys + 2) == "COUNT";
        var count = hasCount ? arguments.AtLeast(keys + 3, 1, "count should be greater than 0") : 1;
        if (arguments.Count > keys + (hasCount ? 4 : 2)) throw RefusedException.Syntax();
        return drafts =>
        {
            foreach (var key in arguments.From(1).Take(keys))
            {
                if (drafts.Open(key, type) is { Count: > 0 } draft)
                    return new Reply.List([new Reply.Bytes(key), pop(draft, count, isHigh)]);
            }
            return MemberReplies.NoList;
        };
    }

    /// <summary>Removes members from one end of a list or a sorted set, and builds the reply from them and their count.</summary>
    public static Reply Pop(ObjectDraft draft, long count, bool isHigh, Func<IEnumerable<Member>, long, Reply> show)
    {
        var ranks = new RankRange(0, draft.Count, draft.Type == ObjectType.SortedSet).Limit(0, count, isHigh);
        var reply = show(draft.Walk(ranks, isHigh), ranks.Count);
        draft.Remove(ranks);
        return reply;
    }
}
