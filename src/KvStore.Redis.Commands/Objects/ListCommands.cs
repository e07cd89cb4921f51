using KvStore.Core.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Commands on lists.</summary>
internal static class ListCommands
{
    private const string NoRank =
        "RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
        + "or use negative to start from the end of the list";

    private static readonly CommandGroup Lists = new("list", ObjectType.List);

    public static readonly CommandTableEntry[] All =
    [
        Lists.OnObject("LPUSH", -3, Stores | Fast | Available, "Adds elements at the head and returns the new length.",
            arguments => Push(arguments, atEnd: false, creates: true)),
        Lists.OnObject("RPUSH", -3, Stores | Fast | Available, "Adds elements at the tail and returns the new length.",
            arguments => Push(arguments, atEnd: true, creates: true)),
        Lists.OnObject("LPUSHX", -3, Stores | Fast | NeedsMajority, "Like LPUSH, but only if the list exists.",
            arguments => Push(arguments, atEnd: false, creates: false)),
        Lists.OnObject("RPUSHX", -3, Stores | Fast | NeedsMajority, "Like RPUSH, but only if the list exists.",
            arguments => Push(arguments, atEnd: true, creates: false)),
        Lists.OnObject("LPOP", -2, Removes | Fast | ManyIfCounted | NeedsMajority, "Pops elements from the head. [count]",
            arguments => Pop(arguments, atEnd: false)),
        Lists.OnObject("RPOP", -2, Removes | Fast | ManyIfCounted | NeedsMajority, "Pops elements from the tail. [count]",
            arguments => Pop(arguments, atEnd: true)),
        Lists.OnObject("LLEN", 2, Reads | Fast, "Counts the elements.", SharedCommands.Count),
        Lists.OnObject("LINDEX", 3, Reads, "Returns the element at an index.",
            arguments => list =>
                list.Count > 0 && At(list, arguments.Integer(1)) is { } element ? MemberReplies.Value(element) : Reply.None),
        Lists.OnObject("LSET", 4, Stores | NeedsMajority, "Replaces the element at an index.", Set),
        Lists.OnObject("LRANGE", 4, Reads | Many, "Returns the elements between two indexes.", Range),
        Lists.OnObject("LTRIM", 4, Removes | NeedsMajority, "Keeps only the elements between two indexes.", Trim),
        Lists.OnObject("LINSERT", 5, Stores | Available, "Inserts an element before or after another one.", Insert),
        Lists.OnObject("LREM", 4, Removes | NeedsMajority, "Removes elements equal to the given one.", Remove),
        Lists.OnObject("LPOS", -3, Reads | Many, "Returns the index of an element. [RANK] [COUNT] [MAXLEN]", Positions),
        Lists.OnObjects("LMOVE", 5, KeyPositions.Two, Stores | NeedsMajority,
            "Moves an element from either end of one list to either end of another.",
            arguments => Move(arguments, arguments.Either(2, "RIGHT", "LEFT"), arguments.Either(3, "RIGHT", "LEFT"))),
        Lists.OnObjects("RPOPLPUSH", 3, KeyPositions.Two, Stores | NeedsMajority, "Same as LMOVE with RIGHT LEFT.",
            arguments => Move(arguments, fromEnd: true, toEnd: false)),
        Lists.Counted("LMPOP", -4, before: 0, Removes | Many | NeedsMajority,
            "Pops elements from the first non-empty list. [COUNT]",
            arguments => SharedCommands.PopFirst(arguments, ObjectType.List, "LEFT", "RIGHT", PopMany)),
    ];

    private static Member? At(ObjectDraft list, long index) =>
        index >= -list.Count && index < list.Count ? list.MemberAt(index < 0 ? index + list.Count : index) : null;

    private static Reply.List Show(IEnumerable<Member> elements, long count) =>
        MemberReplies.Strings(elements, static element => element.Value, count);

    private static OnObject Push(Arguments arguments, bool atEnd, bool creates) => list =>
    {
        for (var i = 1; i < arguments.Count && (creates || list.Count > 0); i++)
            list.Insert(atEnd ? list.Count : 0, arguments[i]);
        return MemberReplies.Of(list.Count);
    };

    private static OnObject Pop(Arguments arguments, bool atEnd) => arguments.Count > 2 ? throw arguments.WrongNumber()
        : arguments.PopCount() is { } count ? list => list.Count == 0 ? MemberReplies.NoList : PopMany(list, count, atEnd)
        : list => list.Count == 0 ? Reply.None : PopOne(list, atEnd);

    private static Reply PopMany(ObjectDraft list, long count, bool atEnd) => SharedCommands.Pop(list, count, atEnd, Show);

    private static Reply.Bytes PopOne(ObjectDraft list, bool atEnd)
    {
        var element = list.MemberAt(atEnd ? list.Count - 1 : 0);
        list.Remove(element.Name);
        return new Reply.Bytes(element.Value);
    }

    private static OnObject Set(Arguments arguments) => list =>
    {
        if (list.Count == 0) throw new RefusedException("no such key");
        list.Put((At(list, arguments.Integer(1)) ?? throw new RefusedException("index out of range")).Name, arguments[2]);
        return Reply.Ok;
    };

    private static OnObject Range(Arguments arguments)
    {
        var first = arguments.Integer(1);
        var last = arguments.Integer(2);
        return list =>
        {
            var ranks = RankRange.OfIndexes(first, last, list.Count);
            return Show(list.Walk(ranks), ranks.Count);
        };
    }

    private static OnObject Trim(Arguments arguments)
    {
        var first = arguments.Integer(1);
        var last = arguments.Integer(2);
        return list =>
        {
            list.KeepOnly(RankRange.OfIndexes(first, last, list.Count));
            return Reply.Ok;
        };
    }

    private static OnObject Insert(Arguments arguments)
    {
        var isAfter = arguments.Either(1, "AFTER", "BEFORE");
        return list =>
        {
            if (list.Count == 0) return Reply.Zero;
            if (Search(list, arguments[2], new Wanted(Rank: 1, Count: 1)).ToList() is not [var pivot])
                return MemberReplies.Of(-1);
            list.Insert(isAfter ? pivot.Index + 1 : pivot.Index, arguments[3]);
            return MemberReplies.Of(list.Count);
        };
    }

    private static OnObject Remove(Arguments arguments)
    {
        var count = Math.Max(arguments.Integer(1), -long.MaxValue);
        return list => MemberReplies.Of(
            Search(list, arguments[2], new Wanted(count < 0 ? -1 : 1, Math.Abs(count))).Count(found => list.Remove(found.Name)));
    }

    private static OnObject Positions(Arguments arguments)
    {
        var wanted = new Wanted(Rank: 1, Count: null);
        for (var i = 2; i < arguments.Count; i += 2)
        {
            wanted = arguments.Option(i) switch
            {
                "RANK" when arguments.Signed(i + 1) == 0 => throw new RefusedException(NoRank),
                "RANK" => wanted with { Rank = arguments.Signed(i + 1) },
                "COUNT" => wanted with { Count = arguments.AtLeast(i + 1, 0, "COUNT can't be negative") },
                "MAXLEN" => wanted with { Among = arguments.AtLeast(i + 1, 0, "MAXLEN can't be negative") },
                _ => throw RefusedException.Syntax(),
            };
        }
        return list =>
        {
            var indexes = Search(list, arguments[1], wanted).Select(found => MemberReplies.Of(found.Index));
            return wanted.Count is null ? indexes.FirstOrDefault(Reply.None) : MemberReplies.List(indexes);
        };
    }

    private static IEnumerable<(long Index, ReadOnlyMemory<byte> Name)> Search(
        ObjectDraft list, ReadOnlyMemory<byte> element, Wanted wanted)
    {
        var length = list.Count;
        var seen = 0L;
        var found = 1 - Math.Abs(wanted.Rank);
        foreach (var member in list.All(backwards: wanted.Rank < 0))
        {
            if (member.Value.Span.SequenceEqual(element.Span) && ++found > 0)
            {
                yield return (wanted.Rank < 0 ? length - 1 - seen : seen, member.Name);
                if (found == wanted.Count) yield break;
            }
            if (++seen == wanted.Among) yield break;
        }
    }

    private static OnObjects Move(Arguments arguments, bool fromEnd, bool toEnd) => drafts =>
    {
        if (drafts.Open(arguments[0], ObjectType.List) is not { Count: > 0 } from) return Reply.None;
        var to = drafts.Open(arguments[1], ObjectType.List);
        var element = PopOne(from, fromEnd);
        to.Insert(toEnd ? to.Count : 0, element.Value);
        if (to == from) to.MarkRotated();
        return element;
    };

    /// <summary>Selects among the matching elements.</summary>
    /// <param name="Rank">The first match to return, from 1. A negative rank counts from the end.</param>
    /// <param name="Count">The number of matches; 0 or null for all.</param>
    /// <param name="Among">The number of elements to examine; 0 for all.</param>
    private readonly record struct Wanted(long Rank, long? Count, long Among = 0);
}
