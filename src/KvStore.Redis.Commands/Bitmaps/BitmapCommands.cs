using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Bitmaps;

/// <summary>Commands that treat a string as an array of bits.</summary>
internal static class BitmapCommands
{
    private static readonly CommandGroup Bitmaps = new("bitmap", ObjectType.Bytes);

    public static readonly CommandTableEntry[] All =
    [
        Bitmaps.OnKey("GETBIT", 3, Reads | Fast, "Returns the bit at an offset.", GetBit),
        Bitmaps.OnKey("SETBIT", 4, Stores | NeedsMajority,
            "Sets or clears the bit at an offset and returns the previous bit.", SetBit),
        Bitmaps.OnKey("BITCOUNT", -2, Reads, "Counts the set bits. [start end [BYTE, BIT]]", Count),
        Bitmaps.OnKey("BITPOS", -3, Reads, "Finds the first set or clear bit. [start [end [BYTE, BIT]]]", Position),
        Bitmaps.OnKeys("BITOP", -4, new KeyPositions(2, -1, 1), Stores | NeedsMajority,
            "Stores the AND, OR, XOR, NOT, DIFF, DIFF1, ANDOR or ONE of strings.", Combine),
        Bitmaps.OnKey("BITFIELD", -2, Stores | Available,
            "Reads and changes integers of any width at any bit offset. [GET] [SET] [INCRBY] [OVERFLOW]",
            arguments => BitFields.Parse(arguments, mayWrite: true))
            with { MajorityOptions = MajorityOptions.From(1, "SET", "INCRBY") },
        Bitmaps.OnKey("BITFIELD_RO", -2, Reads | Fast, "Like BITFIELD, with GET only.",
            arguments => BitFields.Parse(arguments, mayWrite: false)),
    ];

    private static OnKey GetBit(Arguments arguments)
    {
        var offset = Bits.OffsetOf(arguments[1]);
        return (current, _) => Decision.Only(MemberReplies.Of(Bits.Get(current.Bytes.Span, offset)));
    }

    private static OnKey SetBit(Arguments arguments)
    {
        var offset = Bits.OffsetOf(arguments[1]);
        var bit = ArgumentParser.TryInteger(arguments[2], out var given) && given is 0 or 1
            ? given == 1
            : throw new RefusedException("bit is not an integer or out of range");
        return (current, at) =>
        {
            var before = Bits.Get(current.Bytes.Span, offset);
            if (before == bit && offset / 8 < current.Bytes.Length) return Decision.Only(MemberReplies.Of(before));
            var bytes = Bits.Copy(current.Bytes.Span, offset, at);
            Bits.Set(bytes, offset, bit);
            return new Decision(Change.Update(current, bytes), MemberReplies.Of(before));
        };
    }

    private static OnKey Count(Arguments arguments)
    {
        if (arguments.Count is 2 or > 4) throw RefusedException.Syntax();
        var (first, last) = arguments.Count == 1 ? (0, -1) : (arguments.Integer(1), arguments.Integer(2));
        var unit = UnitOf(arguments, 3);
        return (current, at) =>
        {
            var range = first < 0 && last < first ? default : RangeOf(first, last, unit, current.Bytes.Length);
            at.Work?.Spend(0, range.Count / 8);
            return Decision.Only(MemberReplies.Of(Bits.Count(current.Bytes.Span, range)));
        };
    }

    private static OnKey Position(Arguments arguments)
    {
        var given = arguments.Integer(1);
        var bit = given is (0 or 1)
            ? given == 1
            : throw new RefusedException("The bit argument must be 1 or 0.");
        if (arguments.Count > 5) throw RefusedException.Syntax();
        var first = arguments.Count > 2 ? arguments.Integer(2) : 0;
        var unit = UnitOf(arguments, 4);
        var hasEnd = arguments.Count > 3;
        var last = hasEnd ? arguments.Integer(3) : -1;
        return (current, at) =>
        {
            if (!current.Exists) return Decision.Only(MemberReplies.Of(bit ? -1 : 0));
            var range = RangeOf(first, last, unit, current.Bytes.Length);
            var found = Bits.Find(current.Bytes.Span, range, bit);
            at.Work?.Spend(0, (found - range.Start ?? range.Count) / 8);
            // Without an end, the string counts as padded with zeros.
            return Decision.Only(MemberReplies.Of(found ?? (bit || hasEnd || range.Count == 0 ? -1 : range.End)));
        };
    }

    /// <summary>Returns the number of bits that one index of a range stands for.</summary>
    private static int UnitOf(Arguments arguments, int index) =>
        index < arguments.Count && arguments.Either(index, "BIT", "BYTE") ? 1 : 8;

    /// <summary>Converts indexes to bit offsets. As in GETRANGE, an end before the start of the string is clamped.</summary>
    private static RankRange RangeOf(long first, long last, int unit, int bytes)
    {
        var count = 8L * bytes / unit;
        var range = RankRange.OfIndexes(first, Math.Max(last, -count), count);
        return range.Count == 0 ? default : new RankRange(range.Start * unit, range.End * unit);
    }

    private static OnKeys Combine(Arguments arguments)
    {
        var operation = arguments.Option(0);
        if (operation is not ("AND" or "OR" or "XOR" or "NOT" or "DIFF" or "DIFF1" or "ANDOR" or "ONE"))
            throw RefusedException.Syntax();
        if (operation == "NOT" && arguments.Count != 3)
            throw new RefusedException("BITOP NOT must be called with a single source key.");
        if (operation is "DIFF" or "DIFF1" or "ANDOR" && arguments.Count == 3)
            throw new RefusedException($"BITOP {operation} must be called with at least two source keys.");
        return (keys, at) =>
        {
            var sources = arguments.From(2).Select(key => keys.Find(key, at.ExpiryTime)).ToList();
            if (sources.Exists(source => source.Exists && source.Type != ObjectType.Bytes)) return CommandErrors.WrongType;
            var length = sources.Max(source => source.Bytes.Length);
            if (length > at.MaxValueBytes) return CommandErrors.TooLarge(length, at.MaxValueBytes);
            keys.Work.Spend(0, (long)length * sources.Count);
            if (length > 0) keys.Apply(arguments[1], new Change.Put(Combined(operation, sources, length)));
            else if (keys.Find(arguments[1], at.ExpiryTime).MayBeSeen) keys.Apply(arguments[1], Change.Deletion);
            return MemberReplies.Of(length);
        };
    }

    private static byte[] Combined(string operation, List<KeyValue> sources, int length)
    {
        var result = new byte[length];
        if (operation is "AND" or "NOT") Array.Fill(result, byte.MaxValue);
        // These compare the first source with the union of the others.
        var isFirstApart = operation is "DIFF" or "DIFF1" or "ANDOR";
        var seen = operation == "ONE" ? new byte[length] : null;
        foreach (var source in sources.Skip(isFirstApart ? 1 : 0))
        {
            if (seen is not null) Bits.One(result, seen, source.Bytes.Span);
            else if (operation == "AND") Bits.And(result, source.Bytes.Span);
            else if (operation is "XOR" or "NOT") Bits.Xor(result, source.Bytes.Span);
            else Bits.Or(result, source.Bytes.Span);
        }
        var first = sources[0].Bytes.Span;
        if (operation is "DIFF" or "ANDOR") Bits.And(result, first);
        if (operation == "DIFF1") Bits.Or(result, first);
        if (operation is "DIFF" or "DIFF1") Bits.Xor(result, first);
        return result;
    }
}
