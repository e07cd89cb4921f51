using KvStore.Core.Objects;

namespace KvStore.Commands.Objects;

/// <summary>What several types do alike.</summary>
internal static class SharedCommands
{
    public const string NoKeys = "numkeys should be greater than 0", NegativeLimit = "LIMIT can't be negative";

    public static OnObject Count(Terms terms) => static draft => Answers.Of(draft.Count);

    public static OnObject Has(Terms terms) => draft => Answers.Of(draft.Has(terms[1]));

    public static OnObject Remove(Terms terms) => draft => Answers.Of(terms.From(1).Count(draft.Remove));

    /// <summary><c>key [count [option]]</c>. With a negative count a member may come more than once.</summary>
    /// <param name="terms">The arguments.</param>
    /// <param name="option">The word that asks for more than names; null where there is none.</param>
    /// <param name="second">What it asks for.</param>
    public static OnObject Random(Terms terms, string? option = null, Func<Member, Answer>? second = null)
    {
        if (terms.Count == 1) return static draft => draft.Count == 0 ? Answer.None : Answers.Name(draft.MemberAt(draft.Dice.Below(draft.Count)));
        if (terms.Count > 2 && option is null) throw RefusedException.Syntax();
        var wanted = terms.Signed(1);
        if (terms.Count > 3 || (terms.Count == 3 && terms.Option(2) != option)) throw RefusedException.Syntax();
        if (terms.Count == 3 && Math.Abs(wanted) > long.MaxValue / 2) throw new RefusedException("value is out of range");
        return draft =>
        {
            var count = draft.Count == 0 ? 0 : Math.Abs(Math.Min(wanted, draft.Count));
            return Answers.Names(Choose(draft, count, repeats: wanted < 0), terms.Count == 3 ? second : null, count);
        };
    }

    /// <summary>All are read before the first is given, in the order of their ranks: no page is read twice.</summary>
    public static IEnumerable<Member> Choose(Draft draft, long count, bool repeats)
    {
        var ranks = repeats ? Enumerable.Range(0, (int)count).Select(_ => draft.Dice.Below(draft.Count)) : draft.Dice.Shuffle(draft.Count).Take((int)count);
        var (chosen, last) = (new Member[count], (Rank: -1L, Member: default(Member)));
        foreach (var (place, rank) in ranks.Index().OrderBy(drawn => drawn.Item))
        {
            if (rank != last.Rank) last = (rank, draft.MemberAt(rank));
            chosen[place] = last.Member;
        }
        foreach (var member in chosen) yield return member;
    }

    /// <summary><c>numkeys key... low|high [COUNT count]</c>: pops from the first key that has members.</summary>
    public static OnObjects PopFirst(Terms terms, ObjectType type, string low, string high, Func<Draft, long, bool, Answer> pop)
    {
        var keys = (int)Math.Min(terms.AtLeast(0, 1, NoKeys), terms.Count);
        var isHigh = terms.Either(keys + 1, high, low);
        var hasCount = terms.Count > keys + 2 && terms.Option(keys + 2) == "COUNT";
        var count = hasCount ? terms.AtLeast(keys + 3, 1, "count should be greater than 0") : 1;
        if (terms.Count > keys + (hasCount ? 4 : 2)) throw RefusedException.Syntax();
        return drafts =>
        {
            foreach (var key in terms.From(1).Take(keys))
            {
                if (drafts.Open(key, type) is { Count: > 0 } draft) return new Answer.List([new Answer.Bytes(key), pop(draft, count, isHigh)]);
            }
            return Answers.NoList;
        };
    }

    /// <summary>Removes members at one end of a list or a sorted set, and answers what is made of them and their number.</summary>
    public static Answer Pop(Draft draft, long count, bool isHigh, Func<IEnumerable<Member>, long, Answer> show)
    {
        var ranks = new Ranks(0, draft.Count, draft.Type == ObjectType.SortedSet).Limit(0, count, isHigh);
        var answer = show(draft.Walk(ranks, isHigh), ranks.Count);
        draft.Remove(ranks);
        return answer;
    }
}
