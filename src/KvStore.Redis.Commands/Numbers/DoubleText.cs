using System.Globalization;
using System.Text;

namespace KvStore.Redis.Commands.Numbers;

/// <summary>Parses and formats doubles as Redis does since 7.2. NaN is never accepted.</summary>
internal static class DoubleText
{
    internal const string NotOne = "value is not a valid float";

    /// <summary>The range in which a whole number is written with all its digits.</summary>
    private const double MaxWhole = 1L << 62;

    /// <summary>Formats a double with few digits, which parse back to the same double.</summary>
    public static byte[] Write(double value) => Encoding.ASCII.GetBytes(
        double.IsNaN(value) ? "nan" : double.IsNegative(value) ? $"-{Positive(-value)}" : Positive(value));

    /// <summary>Parses a double. Returns null if the text is invalid, or overflows or underflows.</summary>
    public static double? Read(ReadOnlySpan<byte> text) => Read(text, out var isInRange) is { } value && isInRange ? value : null;

    /// <summary>Parses like C's strtod: leading whitespace is allowed, a zero byte ends the text, and empty text is 0.</summary>
    internal static double? ReadLoosely(ReadOnlySpan<byte> text, out bool isInRange)
    {
        text = ArgumentParser.BeforeZero(text);
        return Read(text.IsEmpty ? "0"u8 : text.TrimStart(" \t\n\v\f\r"u8), out isInRange);
    }

    private static string Positive(double value)
    {
        if (double.IsInfinity(value)) return "inf";
        if (double.IsInteger(value) && value <= MaxWhole) return ((long)value).ToString(CultureInfo.InvariantCulture);
        var (number, exponent) = Grisu.Of(value);
        var digits = number.ToString(CultureInfo.InvariantCulture);
        var magnitude = exponent + digits.Length - 1;
        if (exponent is >= 0 and < 8) return digits + new string('0', exponent);
        if (exponent < 0 && (exponent > -7 || Math.Abs(magnitude) < 4))
            return digits.PadLeft(1 - exponent, '0').Insert(Math.Max(1, magnitude + 1), ".");
        return string.Create(
            CultureInfo.InvariantCulture, $"{(digits.Length > 1 ? digits.Insert(1, ".") : digits)}e{magnitude:+0;-0}");
    }

    private static double? Read(ReadOnlySpan<byte> text, out bool isInRange)
    {
        isInRange = true;
        if (!FloatLiteral.TryRead(text, out var numeral)) return null;
        if (numeral.IsInfinite) return numeral.IsNegative ? double.NegativeInfinity : double.PositiveInfinity;
        var value = numeral.IsHex
            ? LongDouble.Of(numeral).ToDouble()
            : double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
        isInRange = double.IsFinite(value) && (value != 0 || numeral.IsZero);
        return value;
    }
}
