using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Strings;

/// <summary>Commands on parts of strings, and on strings that are floating-point numbers.</summary>
internal static class SubstringCommands
{
    private static readonly CommandGroup Values = new("string", ObjectType.Bytes);

    public static readonly CommandTableEntry[] All =
    [
        Values.OnKey("GETRANGE", 4, Reads, "Returns the bytes between two offsets.", GetRange),
        Values.OnKey("SUBSTR", 4, Reads, "Same as GETRANGE.", GetRange),
        Values.OnKey("SETRANGE", 4, Stores | NeedsMajority,
            "Overwrites bytes starting at an offset and returns the new length.", SetRange),
        Values.OnKey("INCRBYFLOAT", 3, Stores | Fast | NeedsMajority, "Increments by a floating-point number.", AddFraction),
        Values.OnObjects("LCS", -3, KeyPositions.Two, Reads,
            "Finds the longest common subsequence of two values. [LEN, IDX] [MINMATCHLEN] [WITHMATCHLEN]",
            CommonSubsequence.Parse),
    ];

    private static OnKey GetRange(Arguments arguments)
    {
        var first = arguments.Integer(1);
        var last = arguments.Integer(2);
        return (current, _) =>
        {
            // Unlike in a list, an end before the start of the string is clamped to the first byte.
            var range = first < 0 && last < first
                ? default
                : RankRange.OfIndexes(first, Math.Max(last, -current.Bytes.Length), current.Bytes.Length);
            return Decision.Only(new Reply.Bytes(current.Bytes.Slice((int)range.Start, (int)range.Count)));
        };
    }

    private static OnKey SetRange(Arguments arguments)
    {
        var offset = arguments.Integer(1);
        var part = arguments[2];
        if (offset < 0) throw new RefusedException("offset is out of range");
        return (current, at) =>
        {
            if (part.IsEmpty) return Decision.Only(MemberReplies.Of(current.Bytes.Length));
            var length = Math.Max(current.Bytes.Length, long.CreateSaturating((Int128)offset + part.Length));
            if (length > at.MaxValueBytes) return Decision.Only(CommandErrors.GrowsTooLarge(length, at.MaxValueBytes));
            var bytes = new byte[length];
            current.Bytes.CopyTo(bytes);
            part.CopyTo(bytes.AsMemory((int)offset));
            return new Decision(Change.Update(current, bytes), MemberReplies.Of(length));
        };
    }

    private static OnKey AddFraction(Arguments arguments) => (current, at) =>
    {
        var work = at.Work ?? new WorkBudget();
        if (LongDouble.Read(current.Exists ? current.Bytes.Span : "0"u8, work) is not { } before
            || LongDouble.Read(arguments[1].Span, work) is not { } amount)
            throw new RefusedException(DoubleText.NotOne);
        var sum = LongDouble.WriteSum(before, amount);
        return new Decision(Change.Update(current, sum), new Reply.Bytes(sum));
    };
}
