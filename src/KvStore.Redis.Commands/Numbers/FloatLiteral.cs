using System.Buffers;
using System.Text;

namespace KvStore.Redis.Commands.Numbers;

/// <summary>The parts of a floating-point number's text, by C's grammar.</summary>
internal readonly ref struct FloatLiteral
{
    /// <summary>redis-server's limit for INCRBYFLOAT.</summary>
    private const int MaxBytes = 5 * 1024 - 1;

    /// <summary>Beyond this exponent, every literal of the allowed length overflows or underflows.</summary>
    private const int MaxExponent = 40_000;

    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789"u8),
        HexDigits = SearchValues.Create("0123456789abcdefABCDEF"u8);

    public bool IsNegative { get; private init; }

    public bool IsInfinite { get; private init; }

    public bool IsHex { get; private init; }

    public ReadOnlySpan<byte> Whole { get; private init; }

    public ReadOnlySpan<byte> Fraction { get; private init; }

    /// <summary>The power of ten, or of two for a hexadecimal literal.</summary>
    public int Exponent { get; private init; }

    public bool IsZero => !IsInfinite && !Whole.ContainsAnyExcept((byte)'0') && !Fraction.ContainsAnyExcept((byte)'0');

    public static bool TryRead(ReadOnlySpan<byte> text, out FloatLiteral numeral)
    {
        numeral = default;
        if (text.Length > MaxBytes) return false;
        var isNegative = TakeSign(ref text);
        numeral = new FloatLiteral { IsNegative = isNegative, IsInfinite = true };
        if (Ascii.EqualsIgnoreCase(text, "inf"u8) || Ascii.EqualsIgnoreCase(text, "infinity"u8)) return true;
        var isHex = text is [(byte)'0', (byte)'x' or (byte)'X', ..];
        if (isHex) text = text[2..];
        var whole = TakeAll(ref text, isHex ? HexDigits : Digits);
        var fraction = TakeOne(ref text, "."u8) ? TakeAll(ref text, isHex ? HexDigits : Digits) : [];
        var exponent = 0;
        if (TakeOne(ref text, isHex ? "pP"u8 : "eE"u8))
        {
            var sign = TakeSign(ref text) ? -1 : 1;
            if (text.IsEmpty) return false;
            foreach (var digit in TakeAll(ref text, Digits)) exponent = Math.Min(MaxExponent, exponent * 10 + digit - '0');
            exponent *= sign;
        }
        numeral = new FloatLiteral { IsNegative = isNegative, IsHex = isHex,
            Whole = whole, Fraction = fraction, Exponent = exponent };
        return text.IsEmpty && whole.Length + fraction.Length > 0;
    }

    private static bool TakeSign(scoped ref ReadOnlySpan<byte> text) => !TakeOne(ref text, "+"u8) && TakeOne(ref text, "-"u8);

    private static bool TakeOne(scoped ref ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> of)
    {
        if (text.IsEmpty || !of.Contains(text[0])) return false;
        text = text[1..];
        return true;
    }

    private static ReadOnlySpan<byte> TakeAll(scoped ref ReadOnlySpan<byte> text, SearchValues<byte> of)
    {
        var end = text.IndexOfAnyExcept(of);
        var taken = end >= 0 ? text[..end] : text;
        text = text[taken.Length..];
        return taken;
    }
}
