using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// Commands on a range of a sorted set. The bounds and LIMIT are converted to ranks, so nothing outside the range is read.
/// </summary>
internal static class SortedRange
{
    public enum By
    {
        Rank,
        Score,
        Name,
    }

    public static OnObject Count(Arguments arguments, By by)
    {
        var find = Between(arguments, 1, by, backwards: false);
        return set => MemberReplies.Of(find(set).Count);
    }

    public static OnObject Remove(Arguments arguments, By by)
    {
        var find = Between(arguments, 1, by, backwards: false);
        return set =>
        {
            var ranks = find(set);
            set.Remove(ranks);
            return MemberReplies.Of(ranks.Count);
        };
    }

    /// <summary>Returns the members in a range. A null parameter is determined by the command's options.</summary>
    public static OnObject Show(Arguments arguments, By? by, bool? backwards)
    {
        var query = Parse(arguments, stores: false, by, backwards);
        return set =>
        {
            var ranks = query.Find(set);
            return MemberReplies.Names(
                set.Walk(ranks, query.Backwards), query.WithScores ? MemberReplies.Score : null, ranks.Count);
        };
    }

    public static OnObjects Store(Arguments arguments)
    {
        var query = Parse(arguments, stores: true, by: null, backwards: null);
        return drafts =>
        {
            var set = drafts.Open(arguments[1], ObjectType.SortedSet);
            return drafts.Store(arguments[0], ObjectType.SortedSet, set.Walk(query.Find(set)));
        };
    }

    private static (Func<ObjectDraft, RankRange> Find, bool Backwards, bool WithScores) Parse(
        Arguments arguments, bool stores, By? by, bool? backwards)
    {
        var first = stores ? 2 : 1;
        var withScores = false;
        var offset = 0L;
        var count = -1L;
        for (var i = first + 2; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (keyword == "WITHSCORES" && !stores) withScores = true;
            else if (keyword == "LIMIT" && i + 2 < arguments.Count)
            {
                offset = arguments.Integer(++i);
                count = arguments.Integer(++i);
            }
            else if (keyword == "REV" && backwards is null) backwards = true;
            else if (keyword is "BYSCORE" or "BYLEX" && by is null) by = keyword == "BYLEX" ? By.Name : By.Score;
            else throw RefusedException.Syntax();
        }
        var order = by ?? By.Rank;
        var isReversed = backwards ?? false;
        if (count != -1 && order == By.Rank)
            throw new RefusedException("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        if (withScores && order == By.Name)
            throw new RefusedException("syntax error, WITHSCORES not supported in combination with BYLEX");
        var find = Between(arguments, first, order, isReversed);
        return (order == By.Rank ? find : set => find(set).Limit(offset, count, isReversed), isReversed, withScores);
    }

    private static Func<ObjectDraft, RankRange> Between(Arguments arguments, int first, By by, bool backwards)
    {
        if (by == By.Rank)
        {
            var from = arguments.Integer(first);
            var to = arguments.Integer(first + 1);
            return set => (backwards ? RankRange.OfIndexes(~to, ~from, set.Count) : RankRange.OfIndexes(from, to, set.Count)) with
            {
                IsByScore = true,
            };
        }
        var (low, high) = backwards ? (arguments[first + 1], arguments[first]) : (arguments[first], arguments[first + 1]);
        var (start, end) = by == By.Score
            ? (AtScore(low.Span, isEnd: false), AtScore(high.Span, isEnd: true))
            : (AtName(low.Span, isEnd: false), AtName(high.Span, isEnd: true));
        return set => new RankRange(start(set), end(set), by == By.Score);
    }

    private static Func<ObjectDraft, long> AtScore(ReadOnlySpan<byte> text, bool isEnd)
    {
        var isOpen = text.StartsWith((byte)'(');
        var score = DoubleText.ReadLoosely(isOpen ? text[1..] : text, out _)
            ?? throw new RefusedException("min or max is not a float");
        return set =>
            isOpen == isEnd ? set.RankByScore(score, [])
            : double.IsPositiveInfinity(score) ? set.Count
            : set.RankByScore(Math.BitIncrement(score), []);
    }

    private static Func<ObjectDraft, long> AtName(ReadOnlySpan<byte> text, bool isEnd)
    {
        if (ArgumentParser.BeforeZero(text) is [(byte)'-']) return static _ => 0;
        if (ArgumentParser.BeforeZero(text) is [(byte)'+']) return static set => set.Count;
        if (text is not [(byte)'(' or (byte)'[', ..]) throw new RefusedException("min or max not valid string range item");
        byte[] name = (text[0] == '(') == isEnd ? [.. text[1..]] : [.. text[1..], 0];
        return set => set.RankOf(name);
    }
}
