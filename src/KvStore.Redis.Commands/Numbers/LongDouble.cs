using System.Globalization;
using System.Numerics;
using System.Text;

namespace KvStore.Redis.Commands.Numbers;

/// <summary>
/// Emulates the x86-64 long double that redis-server uses for INCRBYFLOAT, in which 0.1 + 0.2 prints as 0.3. .NET has no such
/// type. Integer arithmetic gives the same digits on every processor.
/// </summary>
/// <param name="Mantissa">The 64-bit mantissa, with a sign.</param>
/// <param name="Exponent">The power of two.</param>
internal readonly record struct LongDouble(BigInteger Mantissa, int Exponent)
{
    private const int Bits = 64, LowestExponent = -16445, InfiniteExponent = 16384, Decimals = 17;

    /// <summary>Powers of ten beyond this are out of range, and are not computed.</summary>
    private const int MaxDigits = 5000;

    public static readonly LongDouble Largest = new(ulong.MaxValue, InfiniteExponent - Bits);

    public bool IsInfinite => BigInteger.Abs(Mantissa).GetBitLength() + Exponent > InfiniteExponent;

    /// <summary>Parses a number. Returns null if the text is invalid, or overflows or underflows.</summary>
    public static LongDouble? Read(ReadOnlySpan<byte> text, WorkBudget work)
    {
        if (!FloatLiteral.TryRead(text, out var numeral)) return null;
        work.Spend(WorkBudget.Write + WorkBudget.Pass * (text.Length + Math.Abs(numeral.Exponent)));
        return Of(numeral) is var value && value.IsInfinite == numeral.IsInfinite && value.Mantissa.IsZero == numeral.IsZero
            ? value
            : null;
    }

    public static LongDouble Of(FloatLiteral numeral)
    {
        var sign = numeral.IsNegative ? -1 : 1;
        if (numeral.IsInfinite) return new LongDouble(sign, InfiniteExponent);
        if (numeral.IsZero) return default;
        var text = (Encoding.ASCII.GetString(numeral.Whole) + Encoding.ASCII.GetString(numeral.Fraction)).TrimStart('0');
        var digits = sign
            * BigInteger.Parse(
                $"0{text}", numeral.IsHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None, CultureInfo.InvariantCulture);
        if (numeral.IsHex) return Nearest(digits, numeral.Exponent - 4 * numeral.Fraction.Length);
        var tens = Math.Clamp(numeral.Exponent - numeral.Fraction.Length, -MaxDigits - text.Length, MaxDigits);
        var power = BigInteger.Pow(10, Math.Abs(tens));
        if (tens >= 0) return Nearest(digits * power, 0);
        // The quotient has guard bits, and a sticky bit for the remainder, so it rounds like the exact value.
        var shift = (int)power.GetBitLength() + Bits + 2;
        var (quotient, rest) = BigInteger.DivRem(digits << shift, power);
        return Nearest(2 * quotient + rest.Sign, -shift - 1);
    }

    /// <summary>Adds two numbers, and formats the sum.</summary>
    /// <exception cref="RefusedException">The sum is not finite.</exception>
    public static byte[] WriteSum(LongDouble a, LongDouble b)
    {
        var sum = a.Plus(b);
        if (a.IsInfinite || b.IsInfinite || sum.IsInfinite) throw new RefusedException("increment would produce NaN or Infinity");
        return sum.ToText();
    }

    public LongDouble Plus(LongDouble other)
    {
        var lower = Math.Min(Exponent, other.Exponent);
        return Nearest((Mantissa << (Exponent - lower)) + (other.Mantissa << (other.Exponent - lower)), lower);
    }

    public LongDouble Negated() => new(-Mantissa, Exponent);

    public bool IsAbove(LongDouble other) => Plus(other.Negated()).Mantissa.Sign > 0;

    /// <summary>Formats a finite number with 17 decimals, without trailing zeros.</summary>
    public byte[] ToText()
    {
        var scaled = Halve(Mantissa * BigInteger.Pow(10, Decimals), -Exponent);
        var digits = BigInteger.Abs(scaled).ToString(CultureInfo.InvariantCulture).PadLeft(Decimals + 1, '0');
        return Encoding.ASCII.GetBytes(
            $"{(scaled.Sign < 0 ? "-" : "")}{digits[..^Decimals]}.{digits[^Decimals..]}".TrimEnd('0').TrimEnd('.'));
    }

    public double ToDouble() => Math.ScaleB((double)(Int128)Mantissa, Exponent);

    private static LongDouble Nearest(BigInteger mantissa, int exponent)
    {
        var dropped = Math.Max((int)BigInteger.Abs(mantissa).GetBitLength() - Bits, LowestExponent - exponent);
        return new LongDouble(Halve(mantissa, dropped), exponent + dropped);
    }

    /// <summary>Divides by a power of two, rounding to the nearest and ties to even.</summary>
    private static BigInteger Halve(BigInteger number, int times) =>
        times <= 0 ? number << -times : (number + (BigInteger.One << (times - 1)) - ((number >> times).IsEven ? 1 : 0)) >> times;
}
