using System.Numerics;

namespace KvStore.Redis.Commands.Numbers;

/// <summary>
/// The Grisu2 algorithm (Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with Integers"), with which Redis
/// prints doubles. Its digits always parse back to the same double, but about one number in a thousand gets other digits than
/// .NET's shortest form.
/// </summary>
internal static class Grisu
{
    private const int FractionBits = 52, Bias = 1075, FirstPower = -348, PowerStep = 8, PowerCount = 87;

    /// <summary>The range of binary exponents in which the integer part of a scaled number has at most 32 bits.</summary>
    private const int LowestScaled = -60, HighestScaled = -32;

    private const double Log10Of2 = 0.30102999566398114;

    private static readonly (ulong Mantissa, int Exponent)[] PowersOfTen =
        [.. Enumerable.Range(0, PowerCount).Select(index => PowerOfTen(FirstPower + PowerStep * index))];

    /// <summary>Returns a positive, finite number as digits × 10^exponent.</summary>
    public static (ulong Digits, int Exponent) Of(double value)
    {
        const ulong hidden = 1UL << FractionBits;
        var bits = BitConverter.DoubleToUInt64Bits(value);
        var (mantissa, exponent) = bits < hidden ? (bits, 1 - Bias) : (bits % hidden + hidden, (int)(bits / hidden) - Bias);
        // The number, and the midpoints between it and its neighbors, as 64-bit mantissas with one exponent.
        var shift = BitOperations.LeadingZeroCount(mantissa);
        var exact = mantissa << shift;
        var half = 1UL << (shift - 1);
        var lower = exact - (mantissa == hidden ? half / 2 : half);
        var upper = exact + half;
        exponent += 64 - shift;

        var index = ((int)(-(exponent - 64 + PowerCount) * Log10Of2) - FirstPower) / PowerStep;
        while (exponent + PowersOfTen[index].Exponent < LowestScaled) index++;
        while (exponent + PowersOfTen[index].Exponent > HighestScaled) index--;
        var power = PowersOfTen[index];
        var (digits, dropped) = Shorten(Scale(exact), Scale(lower) + 1, Scale(upper) - 1, -(exponent + power.Exponent));
        return (digits, dropped - FirstPower - PowerStep * index);

        ulong Scale(ulong factor) => Math.BigMul(factor, power.Mantissa, out var low) + (low >> 63);
    }

    /// <summary>Finds the shortest decimal between two fixed-point numbers that have the given number of fraction bits.</summary>
    private static (ulong Digits, int Exponent) Shorten(ulong exact, ulong lower, ulong upper, int point)
    {
        var width = upper - lower;
        var above = upper - exact;
        var unit = 1_000_000_000UL;
        for (var exponent = 9; exponent >= 0; unit /= 10, exponent--)
        {
            var leading = (upper >> point) / unit;
            var remainder = upper - (leading * unit << point);
            if (remainder <= width) return (Approach(leading, remainder, unit << point), exponent);
        }
        var one = 1UL << point;
        var digits = upper >> point;
        var rest = upper % one;
        for (var exponent = -1; ; exponent--)
        {
            width *= 10;
            above *= 10;
            digits = digits * 10 + (rest * 10 >> point);
            rest = rest * 10 % one;
            if (rest < width) return (Approach(digits, rest, one), exponent);
        }

        // The digits are those of the upper bound. Lower the last one while that brings them closer to the number.
        ulong Approach(ulong digits, ulong rest, ulong unit)
        {
            while (rest < above && width - rest >= unit && (rest + unit < above || above - rest > rest + unit - above))
            {
                digits--;
                rest += unit;
            }
            return digits;
        }
    }

    private static (ulong Mantissa, int Exponent) PowerOfTen(int power)
    {
        const int scale = 1300;
        var tens = BigInteger.Pow(10, Math.Abs(power));
        var scaled = power < 0 ? (BigInteger.One << scale) / tens : tens << scale;
        var dropped = (int)scaled.GetBitLength() - 64;
        return ((ulong)(((scaled >> (dropped - 1)) + 1) >> 1), dropped - scale);
    }
}
