using System.Globalization;
using System.Numerics;
using System.Text;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Numbers;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>AROP. Like Redis, it calculates with long doubles, and skips the elements that are not numbers.</summary>
internal static class ArrayAggregate
{
    private const int Digits = 17;

    public static OnArray Parse(Arguments arguments)
    {
        var first = arguments.ArrayIndex(1);
        var last = arguments.ArrayIndex(2);
        var operation = arguments.Option(3);
        OnArray body = operation switch
        {
            "USED" => array => MemberReplies.Of(array.CountIn(first, last)),
            "MATCH" when arguments.Count != 5 => throw new RefusedException("MATCH requires a value argument"),
            "MATCH" => array =>
                MemberReplies.Of(array.Elements(first, last).Count(one => one.Value.Span.SequenceEqual(arguments[4].Span))),
            "SUM" or "MIN" or "MAX" => array => Arithmetic(NumbersOf(array), operation, array.Work),
            "AND" or "OR" or "XOR" => array => Bitwise(NumbersOf(array), operation),
            _ => throw new RefusedException("unknown operation"),
        };
        return operation == "MATCH" || arguments.Count == 4 ? body : throw arguments.WrongNumber();

        IEnumerable<LongDouble> NumbersOf(ArrayDraft array) =>
            array.Elements(first, last).Select(one => Read(one.Value, array.Work)).OfType<LongDouble>();
    }

    private static LongDouble? Read(ReadOnlyMemory<byte> text, WorkBudget work)
    {
        if (ArgumentParser.TryInteger(text, out var integer)) return new LongDouble(integer, 0);
        if (LongDouble.Read(text.Span, work) is not { } number) return null;
        // Redis keeps a fraction as a double if that leaves two bits free and prints alike. This shows in the last digit.
        return DoubleText.Read(text.Span) is { } near && double.IsNormal(near) && (BitConverter.DoubleToInt64Bits(near) & 3) == 0
            && !text.Span.Contains((byte)'e') && text.Span.SequenceEqual(RdbArray.TextOf(near))
                ? new LongDouble((long)Math.ScaleB(near, 52 - Math.ILogB(near)), Math.ILogB(near) - 52)
                : number;
    }

    private static Reply Arithmetic(IEnumerable<LongDouble> numbers, string operation, WorkBudget work)
    {
        LongDouble? result = null;
        foreach (var number in numbers)
        {
            work.Spend(WorkBudget.Search + Math.Abs(number.Exponent - (result?.Exponent ?? 0)) / 16);
            if (result is not { } known) result = number;
            else if (operation != "SUM") result = number.IsAbove(known) == (operation == "MAX") ? number : known;
            else if (!known.IsInfinite) result = number.IsInfinite ? number : known.Plus(number);
            else if (number.IsInfinite && number.Mantissa.Sign != known.Mantissa.Sign) return new Reply.Bytes("nan"u8.ToArray());
        }
        return result is { } total
            ? new Reply.Bytes(Encoding.ASCII.GetBytes((total.Mantissa.Sign < 0 ? "-" : "") + Magnitude(total)))
            : Reply.None;
    }

    private static Reply Bitwise(IEnumerable<LongDouble> numbers, string operation)
    {
        long? result = null;
        foreach (var number in numbers.Where(one => one.Exponent < 64))
        {
            var whole = number.Mantissa.Sign * (BigInteger.Abs(number.Mantissa) << number.Exponent);
            if (whole < long.MinValue || whole > long.MaxValue) continue;
            var bits = (long)whole;
            result = operation switch { "AND" => (result ?? -1) & bits, "OR" => (result ?? 0) | bits, _ => (result ?? 0) ^ bits };
        }
        return result is { } total ? MemberReplies.Of(total) : Reply.None;
    }

    /// <summary>Formats the absolute value like C's <c>%.17Lg</c>.</summary>
    private static string Magnitude(LongDouble number)
    {
        if (number.Mantissa.IsZero) return "0";
        if (number.IsInfinite) return "inf";
        var exact = (BigInteger.Abs(number.Mantissa) * BigInteger.Pow(number.Exponent < 0 ? 5 : 2, Math.Abs(number.Exponent)))
            .ToString(CultureInfo.InvariantCulture);
        var padded = exact.PadRight(Digits, '0');
        var leading = long.Parse(padded.AsSpan(0, Digits), CultureInfo.InvariantCulture);
        var half = string.CompareOrdinal(padded[Digits..].TrimEnd('0'), "5");
        var digits = (leading + (half > 0 ? 1 : half == 0 ? leading & 1 : 0)).ToString(CultureInfo.InvariantCulture);
        var power = exact.Length + Math.Min(0, number.Exponent) - 1 + digits.Length - Digits;
        return power is < -4 or >= Digits
            ? string.Create(CultureInfo.InvariantCulture, $"{Pointed(digits, 1)}e{power:+00;-00}")
            : Pointed(new string('0', Math.Max(0, -power)) + digits, Math.Max(0, power) + 1);

        static string Pointed(string text, int at) => text.Insert(at, ".").TrimEnd('0').TrimEnd('.');
    }
}
