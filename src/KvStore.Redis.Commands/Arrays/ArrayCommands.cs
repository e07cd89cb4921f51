using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>The body of a command on one array.</summary>
internal delegate Reply OnArray(ArrayDraft array);

/// <summary>The commands on sparse arrays.</summary>
internal static class ArrayCommands
{
    private const int MaxPositions = 1_000_000;

    private static readonly CommandGroup Group = new("array", ObjectType.Array);

    public static readonly CommandTableEntry[] All =
    [
        Define("ARSET", -4, Stores | Fast | Available, "Sets consecutive elements of an array.", SetRun),
        Define("ARMSET", -4, Stores | Fast | Available, "Sets elements by index.", SetEach),
        Define("ARGET", 3, Reads | Fast, "Returns an element.", arguments => array => array.Get(arguments.ArrayIndex(1))),
        Define("ARMGET", -3, Reads | Fast | Many, "Returns several elements.",
            arguments => array => MemberReplies.List(arguments.ArrayIndexes().Select(array.Get))),
        Define("ARGETRANGE", 4, Reads | Many, "Returns a range, with nil for empty positions.", GetRange),
        Define("ARSCAN", -4, Reads | Many, "Returns the indexes and elements in a range. [LIMIT]", Scan),
        Define("ARGREP", -6, Reads | Many, "Searches a range with EXACT, MATCH, GLOB or RE.", ArraySearch.Parse),
        Define("AROP", -5, Reads, "Aggregates a range.", ArrayAggregate.Parse),
        Define("ARDEL", -3, Removes | Fast | NeedsMajority, "Removes elements.", arguments => Remove(arguments, ends: 1)),
        Define("ARDELRANGE", -4, Removes | NeedsMajority, "Removes ranges.", arguments => Remove(arguments, ends: 2)),
        Define("ARLEN", 2, Reads | Fast, "Returns the highest index plus one.", _ => array => ArrayCells.ReplyOf(array.Length)),
        Define("ARCOUNT", 2, Reads | Fast, "Returns the number of elements.", _ => array => MemberReplies.Of(array.Count)),
        Define("ARINSERT", -3, Stores | Fast | NeedsMajority, "Writes elements at the cursor.", CursorCommands.Insert),
        Define("ARRING", -4, Stores | NeedsMajority, "Writes elements into a ring buffer.", CursorCommands.Ring),
        Define("ARNEXT", 2, Reads | Fast, "Returns the cursor.",
            _ => array => array.Next < ulong.MaxValue ? ArrayCells.ReplyOf(array.Next) : Reply.None),
        Define("ARSEEK", 3, Removes | Fast | NeedsMajority, "Moves the cursor.", CursorCommands.Seek),
        Define("ARLASTITEMS", -3, Reads | Many, "Returns the positions before the cursor. [REV]", CursorCommands.LastItems),
        Define("ARINFO", -2, Reads, "Describes an array. Its numbers of slices are 0.", Describe),
    ];

    private static CommandTableEntry Define(
        string name, int arity, CommandFlags flags, string summary, Func<Arguments, OnArray> parse) =>
        Group.OnObject(name, arity, flags, summary, arguments =>
        {
            var body = parse(arguments);
            return cells => body(new ArrayDraft(cells));
        });

    private static OnArray SetRun(Arguments arguments)
    {
        var first = arguments.ArrayIndex(1);
        var count = arguments.Count - 2;
        if ((ulong)count > ulong.MaxValue - first) throw new RefusedException("array index overflow");
        return array => MemberReplies.Of(Enumerable.Range(0, count).Count(i => array.Put(first + (ulong)i, arguments[2 + i])));
    }

    private static OnArray SetEach(Arguments arguments)
    {
        var indexes = arguments.Count % 2 == 1 ? arguments.ArrayIndexes(step: 2) : throw arguments.WrongNumber();
        return array => MemberReplies.Of(indexes.Index().Count(one => array.Put(one.Item, arguments[2 + 2 * one.Index])));
    }

    private static OnArray Remove(Arguments arguments, int ends)
    {
        var indexes = (arguments.Count - 1) % ends == 0 ? arguments.ArrayIndexes() : throw arguments.WrongNumber();
        return array => MemberReplies.Of(indexes.Chunk(ends).Sum(range => array.Remove(range[0], range[^1])));
    }

    private static OnArray GetRange(Arguments arguments)
    {
        var first = arguments.ArrayIndex(1);
        var last = arguments.ArrayIndex(2);
        return array => Math.Max(first, last) - Math.Min(first, last) < MaxPositions
            ? MemberReplies.List(array.Positions(first, last))
            : throw new RefusedException($"range exceeds maximum of {MaxPositions} items");
    }

    private static OnArray Scan(Arguments arguments)
    {
        var first = arguments.ArrayIndex(1);
        var last = arguments.ArrayIndex(2);
        var limit = arguments.Count switch
        {
            3 => int.MaxValue,
            5 => arguments.Option(3) == "LIMIT" ? arguments.Limit(4) : throw RefusedException.Syntax(),
            _ => throw arguments.WrongNumber(),
        };
        return array => MemberReplies.List(array.Elements(first, last).Take(limit).Select(ArrayCells.PairOf));
    }

    /// <summary>The other figures describe Redis's memory. Clients expect their names.</summary>
    private static OnArray Describe(Arguments arguments)
    {
        var isFull = arguments.Count == 2 && arguments.Option(1) == "FULL";
        if (arguments.Count > 1 && !isFull) throw RefusedException.Syntax();
        return array =>
        {
            if (!array.Exists) throw new RefusedException("no such key");
            var none = MemberReplies.Fraction(0);
            KeyValuePair<string, Reply>[] entries =
            [
                new("count", MemberReplies.Of(array.Count)), new("len", ArrayCells.ReplyOf(array.Length)),
                new("next-insert-index", ArrayCells.ReplyOf(array.Next % ulong.MaxValue)), new("slices", Reply.Zero),
                new("directory-size", Reply.Zero), new("super-dir-entries", Reply.Zero),
                new("slice-size", MemberReplies.Of(4096)), new("dense-slices", Reply.Zero), new("sparse-slices", Reply.Zero),
                new("avg-dense-size", none), new("avg-dense-fill", none), new("avg-sparse-size", none),
            ];
            return new Reply.Map(isFull ? entries : entries[..7]);
        };
    }
}
