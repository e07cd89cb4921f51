using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Bitmaps;

/// <summary>BITFIELD and BITFIELD_RO: a sequence of operations on the fields of one string.</summary>
internal static class BitFields
{
    private enum Verb
    {
        Get,
        Set,
        Increment,
    }

    private enum Overflow
    {
        Wrap,
        Saturate,
        Fail,
    }

    public static OnKey Parse(Arguments arguments, bool mayWrite)
    {
        var operations = new List<Operation>();
        var overflow = Overflow.Wrap;
        var lastWritten = -1L;
        for (var i = 1; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            var left = arguments.Count - 1 - i;
            if (keyword == "OVERFLOW")
            {
                overflow = OverflowOf(arguments.Option(++i));
                continue;
            }
            var verb = (keyword, left) switch
            {
                ("GET", >= 2) => Verb.Get,
                ("SET", >= 3) => Verb.Set,
                ("INCRBY", >= 3) => Verb.Increment,
                _ => throw RefusedException.Syntax(),
            };
            var target = BitField.Parse(arguments[++i], arguments[++i]);
            operations.Add(new Operation(verb, target, verb == Verb.Get ? 0 : arguments.Integer(++i), overflow));
            if (verb != Verb.Get) lastWritten = Math.Max(lastWritten, target.LastOffset);
        }
        if (lastWritten >= 0 && !mayWrite) throw new RefusedException("BITFIELD_RO only supports the GET subcommand");
        return (current, at) => Run(operations, lastWritten, current, at);
    }

    private static Overflow OverflowOf(string keyword) => keyword switch
    {
        "WRAP" => Overflow.Wrap,
        "SAT" => Overflow.Saturate,
        "FAIL" => Overflow.Fail,
        _ => throw new RefusedException("Invalid OVERFLOW type specified"),
    };

    /// <summary>As in Redis, the string grows to the last field that is written, even if that write fails.</summary>
    private static Decision Run(List<Operation> operations, long lastWritten, KeyValue current, CommandContext at)
    {
        at.Work?.Spend((long)WorkBudget.Search * operations.Count);
        if (lastWritten < 0)
            return Decision.Only(
                MemberReplies.List(operations.Select(get => MemberReplies.Of(get.Field.Read(current.Bytes.Span)))));
        var bytes = Bits.Copy(current.Bytes.Span, lastWritten, at);
        var isChanged = bytes.Length > current.Bytes.Length;
        var replies = MemberReplies.List(operations.Select(Apply));
        return new Decision(isChanged ? Change.Update(current, bytes) : null, replies);

        Reply Apply(Operation operation)
        {
            var before = operation.Field.Read(bytes);
            if (operation.Verb == Verb.Get) return MemberReplies.Of(before);
            if (operation.After(before) is not { } after) return Reply.None;
            operation.Field.Write(bytes, after);
            isChanged |= after != before;
            return MemberReplies.Of(operation.Verb == Verb.Set ? before : after);
        }
    }

    private readonly record struct Operation(Verb Verb, BitField Field, long Operand, Overflow Overflow)
    {
        /// <summary>Returns the field's new value, or null if the operation fails.</summary>
        public long? After(long before)
        {
            // Redis reads a negative number for an unsigned field as a large one.
            var exact = Verb == Verb.Increment ? (Int128)before + Operand : Field.IsSigned ? Operand : (Int128)(ulong)Operand;
            var nearest = (long)Int128.Clamp(exact, Field.Min, Field.Max);
            return nearest == exact || Overflow == Overflow.Saturate ? nearest
                : Overflow == Overflow.Wrap ? Field.Wrap(long.CreateTruncating(exact))
                : null;
        }
    }
}
