using System.Globalization;
using System.Text;

namespace KvStore.Commands.Numbers;

/// <summary>Parses and formats doubles as redis-server 7.0 does. NaN is never accepted.</summary>
internal static class DoubleText
{
    internal const string NotOne = "value is not a valid float";

    /// <summary>C's <c>%.17g</c>.</summary>
    public static byte[] Write(double value) =>
        Encoding.ASCII.GetBytes(
            double.IsFinite(value) ? value.ToString("g17", CultureInfo.InvariantCulture) : value > 0 ? "inf" : "-inf");

    /// <summary>Parses a double. Returns null if the text is invalid, or overflows or underflows.</summary>
    public static double? Read(ReadOnlySpan<byte> text) => Read(text, out var isInRange) is { } value && isInRange ? value : null;

    /// <summary>Parses like C's strtod: leading whitespace is allowed, a zero byte ends the text, and empty text is 0.</summary>
    internal static double? ReadLoosely(ReadOnlySpan<byte> text, out bool isInRange)
    {
        text = ArgumentParser.BeforeZero(text);
        return Read(text.IsEmpty ? "0"u8 : text.TrimStart(" \t\n\v\f\r"u8), out isInRange);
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
