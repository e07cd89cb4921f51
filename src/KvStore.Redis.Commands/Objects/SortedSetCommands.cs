using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;
using static KvStore.Redis.Commands.CommandFlags;
using static KvStore.Redis.Commands.Objects.SortedRange;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Commands on sorted sets.</summary>
internal static class SortedSetCommands
{
    private static readonly CommandGroup Sets = new("sorted-set", ObjectType.SortedSet);

    public static readonly CommandTableEntry[] All =
    [
        Sets.OnObject("ZADD", -4, Stores | Fast | Available,
            "Adds members or updates their scores. [NX, XX] [GT, LT] [CH] [INCR]",
            arguments => SortedAdd.Parse(arguments, adds: false))
            with { MajorityOptions = new("NX, XX, GT, LT, INCR", SortedAdd.DependsOnScores) },
        Sets.OnObject(
            "ZINCRBY", 4, Stores | Fast | NeedsMajority,
            "Increments a member's score.", arguments => SortedAdd.Parse(arguments, adds: true)),
        Sets.OnObject("ZREM", -3, Removes | Fast | NeedsMajority,
            "Removes members and returns how many existed.", SharedCommands.Remove),
        Sets.OnObject("ZCARD", 2, Reads | Fast, "Counts the members.", SharedCommands.Count),
        Sets.OnObject("ZSCORE", 3, Reads | Fast, "Returns a member's score.", arguments => set => ScoreOf(set, arguments[1])),
        Sets.OnObject("ZMSCORE", -3, Reads | Fast, "Returns the scores of the given members.",
            arguments => set => MemberReplies.List(arguments.From(1).Select(name => ScoreOf(set, name)))),
        Sets.OnObject("ZRANK", -3, Reads | Fast, "Returns a member's rank in ascending order. [WITHSCORE]",
            arguments => Rank(arguments, backwards: false)),
        Sets.OnObject("ZREVRANK", -3, Reads | Fast, "Returns a member's rank in descending order. [WITHSCORE]",
            arguments => Rank(arguments, backwards: true)),
        Sets.OnObject("ZCOUNT", 4, Reads | Fast, "Counts the members in a score range.", arguments => Count(arguments, By.Score)),
        Sets.OnObject(
            "ZLEXCOUNT", 4, Reads | Fast, "Counts the members in a lexicographic range.", arguments => Count(arguments, By.Name)),
        Sets.OnObject("ZRANGE", -4, Reads | Many, "Returns the members in a range. [BYSCORE, BYLEX] [REV] [LIMIT] [WITHSCORES]",
            arguments => Show(arguments, null, null)),
        Sets.OnObject(
            "ZREVRANGE", -4, Reads | Many, "Same as ZRANGE with REV.", arguments => Show(arguments, By.Rank, backwards: true)),
        Sets.OnObject("ZRANGEBYSCORE", -4, Reads | Many, "Same as ZRANGE with BYSCORE.",
            arguments => Show(arguments, By.Score, backwards: false)),
        Sets.OnObject("ZREVRANGEBYSCORE", -4, Reads | Many, "Same as ZRANGE with BYSCORE REV.",
            arguments => Show(arguments, By.Score, backwards: true)),
        Sets.OnObject("ZRANGEBYLEX", -4, Reads | Many, "Same as ZRANGE with BYLEX.",
            arguments => Show(arguments, By.Name, backwards: false)),
        Sets.OnObject("ZREVRANGEBYLEX", -4, Reads | Many, "Same as ZRANGE with BYLEX REV.",
            arguments => Show(arguments, By.Name, backwards: true)),
        Sets.OnObjects("ZRANGESTORE", -5, KeyPositions.Two, Stores | NeedsMajority, "Stores the result of ZRANGE.", Store),
        Sets.OnObject("ZREMRANGEBYRANK", 4, Removes | NeedsMajority, "Removes the members in a rank range.",
            arguments => Remove(arguments, By.Rank)),
        Sets.OnObject(
            "ZREMRANGEBYSCORE", 4, Removes | NeedsMajority,
            "Removes the members in a score range.", arguments => Remove(arguments, By.Score)),
        Sets.OnObject("ZREMRANGEBYLEX", 4, Removes | NeedsMajority, "Removes the members in a lexicographic range.",
            arguments => Remove(arguments, By.Name)),
        Sets.OnObject("ZPOPMIN", -2, Removes | Fast | ManyIfCounted | NeedsMajority,
            "Pops the members with the lowest scores. [count]",
            arguments => Pop(arguments, isHigh: false)),
        Sets.OnObject("ZPOPMAX", -2, Removes | Fast | ManyIfCounted | NeedsMajority,
            "Pops the members with the highest scores. [count]",
            arguments => Pop(arguments, isHigh: true)),
        Sets.Counted("ZMPOP", -4, before: 0, Removes | Many | NeedsMajority,
            "Pops members from the first non-empty sorted set. [COUNT]",
            arguments => SharedCommands.PopFirst(arguments, ObjectType.SortedSet, "MIN", "MAX", PopNested)),
        Sets.OnObject("ZRANDMEMBER", -2, Reads | ManyIfCounted, "Returns random members. [count [WITHSCORES]]",
            arguments => SharedCommands.Random(arguments, "WITHSCORES", MemberReplies.Score)) with { Tips = CommandTips.Varies },
        Sets.OnObject("ZSCAN", -3, Reads | Many, "Returns one page of members and scores. [MATCH] [COUNT]",
            arguments => MemberPages.Scan(arguments, member => new Reply.Bytes(DoubleText.Write(member.Score))))
            with { Tips = CommandTips.Varies },
        Sets.Counted("ZINTER", -3, before: 0, Reads | Many,
            "Returns the members that are in every set. [WEIGHTS] [AGGREGATE] [WITHSCORES]",
            new SortedCombination(SetAlgebra.Intersection, Weighs: true).Show),
        Sets.Counted("ZUNION", -3, before: 0, Reads | Many,
            "Returns the members that are in any of the sets. [WEIGHTS] [AGGREGATE] [WITHSCORES]",
            new SortedCombination(SetAlgebra.Union, Weighs: true).Show),
        Sets.Counted("ZDIFF", -3, before: 0, Reads | Many, "Returns the members that are only in the first set. [WITHSCORES]",
            new SortedCombination(SetAlgebra.Difference).Show),
        Sets.Counted("ZINTERSTORE", -4, before: 1, Stores | NeedsMajority, "Stores the result of ZINTER.",
            new SortedCombination(SetAlgebra.Intersection, Weighs: true).Store),
        Sets.Counted("ZUNIONSTORE", -4, before: 1, Stores | NeedsMajority, "Stores the result of ZUNION.",
            new SortedCombination(SetAlgebra.Union, Weighs: true).Store),
        Sets.Counted("ZDIFFSTORE", -4, before: 1, Stores | NeedsMajority, "Stores the result of ZDIFF.",
            new SortedCombination(SetAlgebra.Difference).Store),
        Sets.Counted("ZINTERCARD", -3, before: 0, Reads, "Counts the members that are in every set. [LIMIT]",
            new SortedCombination(SetAlgebra.Intersection).Count),
    ];

    private static Reply ScoreOf(ObjectDraft set, ReadOnlyMemory<byte> name) =>
        set.Find(name) is { } member ? MemberReplies.Score(member) : Reply.None;

    private static OnObject Rank(Arguments arguments, bool backwards)
    {
        if (arguments.Count > 3) throw arguments.WrongNumber();
        var withScore = arguments.Count == 3;
        if (withScore && arguments.Option(2) != "WITHSCORE") throw RefusedException.Syntax();
        return set =>
        {
            if (set.Find(arguments[1]) is not { } member) return withScore ? MemberReplies.NoList : Reply.None;
            var below = set.RankByScore(member.Score, member.Name.Span);
            var rank = MemberReplies.Of(backwards ? set.Count - 1 - below : below);
            return withScore ? new Reply.List([rank, MemberReplies.Score(member)]) : rank;
        };
    }

    private static OnObject Pop(Arguments arguments, bool isHigh) => arguments.PopCount() is { } wanted
        ? set =>
            SharedCommands.Pop(set, wanted, isHigh, (members, count) => MemberReplies.Names(members, MemberReplies.Score, count))
        : set => SharedCommands.Pop(set, 1, isHigh, (members, _) => MemberReplies.Interleaved(members, MemberReplies.Score));

    private static Reply PopNested(ObjectDraft set, long wanted, bool isHigh) => SharedCommands.Pop(
        set, wanted, isHigh,
        (members, count) =>
            MemberReplies.List(
                members.Select(member => new Reply.List([MemberReplies.Name(member), MemberReplies.Score(member)])), count));
}
