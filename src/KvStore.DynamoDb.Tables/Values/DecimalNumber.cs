using System.Globalization;
using System.Numerics;
using System.Text;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>
/// DynamoDB's numbers: up to 38 significant digits, with a magnitude from 1E-130 to below 1E+126. The encoding is a sign byte,
/// the exponent of the first digit plus 130, and the digits in pairs. A negative number has these bytes inverted and ends with
/// 0xFF. Zero is its sign byte alone.
/// <para>Invariants: (1) equal numbers have equal encodings; (2) encodings sort as their numbers do.</para>
/// </summary>
internal static class DecimalNumber
{
    public const int MaxEncodedBytes = 3 + (MaxDigits / 2);

    /// <summary>A sign, "0.", 129 zeros and the digits.</summary>
    public const int MaxTextBytes = 2 - MinExponent + MaxDigits;

    private const int MaxDigits = 38;
    private const int MinExponent = -130;
    private const int MaxExponent = 125;
    private const string Magnitude = "Attempting to store a number with magnitude";
    private const byte Negative = 1;
    private const byte Zero = 2;
    private const byte Positive = 3;

    public static byte[] From(long number) => Parse(number.ToString(CultureInfo.InvariantCulture));

    /// <exception cref="TableException">The text is not a number, or the number is out of range.</exception>
    public static byte[] Parse(string text)
    {
        Span<byte> encoded = stackalloc byte[MaxEncodedBytes];
        return encoded[..Parse(Encoding.UTF8.GetBytes(text), encoded)].ToArray();
    }

    /// <summary>Encodes a number, and returns the length of the encoding.</summary>
    /// <exception cref="TableException">The text is not a number, or the number is out of range.</exception>
    public static int Parse(ReadOnlySpan<byte> text, Span<byte> target)
    {
        var mantissa = text is [(byte)'-' or (byte)'+', ..] ? text[1..] : text;
        long exponent = 0;
        var mark = mantissa.IndexOfAny("eE"u8);
        if (mark >= 0)
        {
            exponent = ParseExponent(mantissa[(mark + 1)..]) ?? throw NotANumber(text);
            mantissa = mantissa[..mark];
        }
        var found = mantissa.IndexOf((byte)'.');
        var point = found >= 0 ? found : mantissa.Length;
        var fraction = mantissa[Math.Min(point + 1, mantissa.Length)..];
        if (point + fraction.Length == 0 || !AreDigits(mantissa[..point]) || !AreDigits(fraction)) throw NotANumber(text);

        var first = mantissa.IndexOfAnyExcept("0."u8);
        var last = mantissa.LastIndexOfAnyExcept("0."u8);
        exponent += point - first - (first < point ? 1 : 0);
        if (first >= 0) return Encode(text[0] == '-', mantissa[first..(last + 1)], exponent, target);
        target[0] = Zero;
        return 1;
    }

    /// <summary>Writes a number without an exponent, and returns the length of the text.</summary>
    public static int Format(ReadOnlySpan<byte> encoded, Span<byte> target)
    {
        Span<byte> digits = stackalloc byte[MaxDigits];
        digits = digits[..Decode(encoded, digits, out var exponent)];
        var length = 0;
        if (encoded[0] == Negative) target[length++] = (byte)'-';
        for (var power = Math.Max(exponent, 0); power >= Math.Min(exponent - digits.Length + 1, 0); power--)
        {
            if (power == -1) target[length++] = (byte)'.';
            target[length++] = (uint)(exponent - power) < (uint)digits.Length ? digits[exponent - power] : (byte)'0';
        }
        return length;
    }

    public static string ToText(ReadOnlySpan<byte> encoded)
    {
        Span<byte> text = stackalloc byte[MaxTextBytes];
        return Encoding.ASCII.GetString(text[..Format(encoded, text)]);
    }

    /// <summary>Returns the integer part, limited to the range of <see cref="long"/>.</summary>
    public static long Truncate(ReadOnlySpan<byte> encoded)
    {
        var (coefficient, scale) = ToScaled(encoded);
        var power = BigInteger.Pow(10, Math.Abs(scale));
        return long.CreateSaturating(scale < 0 ? coefficient / power : coefficient * power);
    }

    /// <summary>Returns the exact sum or difference.</summary>
    /// <exception cref="TableException">The result is out of range, or has too many digits.</exception>
    public static byte[] Add(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, bool subtract = false)
    {
        var (a, scaleOfA) = ToScaled(left);
        var (b, scaleOfB) = ToScaled(right);
        var scale = Math.Min(scaleOfA, scaleOfB);
        var sum = (a * BigInteger.Pow(10, scaleOfA - scale)) + ((subtract ? -b : b) * BigInteger.Pow(10, scaleOfB - scale));
        return Parse(string.Create(CultureInfo.InvariantCulture, $"{sum}e{scale}"));
    }

    /// <summary>
    /// Returns the size by DynamoDB's rule, which pairs the digits from the decimal point; -1 if the encoding is malformed.
    /// </summary>
    public static int Measure(ReadOnlySpan<byte> encoded)
    {
        if (encoded is [Zero]) return 1;
        if (encoded is not ([Positive, _, _, ..] and { Length: < MaxEncodedBytes }
            or [Negative, _, _, .., 0xFF] and { Length: <= MaxEncodedBytes }))
        {
            return -1;
        }
        Span<byte> digits = stackalloc byte[MaxDigits];
        digits = digits[..Decode(encoded, digits, out var exponent)];
        if (!AreDigits(digits)) return -1;
        return 1 + ((digits.Length + (exponent % 2 == 0 ? 2 : 1)) / 2) + (encoded[0] == Negative ? 1 : 0);
    }

    /// <summary>Encodes the significant digits, which may still include the decimal point.</summary>
    private static int Encode(bool isNegative, ReadOnlySpan<byte> digits, long exponent, Span<byte> target)
    {
        if (exponent > MaxExponent)
            throw TableException.Validation($"Number overflow. {Magnitude} larger than supported range");
        if (exponent < MinExponent)
            throw TableException.Validation($"Number underflow. {Magnitude} smaller than supported range");
        if (digits.Length - digits.Count((byte)'.') > MaxDigits)
            throw TableException.Validation("Attempting to store more than 38 significant digits in a Number");

        target[0] = isNegative ? Negative : Positive;
        target[1] = (byte)(exponent - MinExponent);
        var count = 0;
        foreach (var digit in digits)
        {
            if (digit == '.') continue;
            ref var pair = ref target[2 + (count / 2)];
            pair = (byte)(count++ % 2 == 0 ? 1 + (10 * (digit - '0')) : pair + digit - '0');
        }
        var length = 2 + ((count + 1) / 2);
        if (!isNegative) return length;
        foreach (ref var part in target[1..length]) part = (byte)~part;
        target[length] = 0xFF;
        return length + 1;
    }

    /// <summary>Writes the significant digits as text, and returns their number.</summary>
    private static int Decode(ReadOnlySpan<byte> encoded, Span<byte> digits, out int exponent)
    {
        if (encoded[0] == Zero)
        {
            digits[0] = (byte)'0';
            exponent = 0;
            return 1;
        }
        var mask = encoded[0] == Negative ? 0xFF : 0;
        var count = 0;
        exponent = (encoded[1] ^ mask) + MinExponent;
        foreach (var part in mask == 0 ? encoded[2..] : encoded[2..^1])
        {
            var (tens, ones) = Math.DivRem((part ^ mask) - 1, 10);
            digits[count++] = (byte)('0' + tens);
            digits[count++] = (byte)('0' + ones);
        }
        return digits[count - 1] == '0' ? count - 1 : count;
    }

    private static (BigInteger Coefficient, int Scale) ToScaled(ReadOnlySpan<byte> encoded)
    {
        Span<byte> digits = stackalloc byte[MaxDigits];
        digits = digits[..Decode(encoded, digits, out var exponent)];
        BigInteger magnitude = UInt128.Parse(digits, CultureInfo.InvariantCulture);
        return (encoded[0] == Negative ? -magnitude : magnitude, exponent - digits.Length + 1);
    }

    private static long? ParseExponent(ReadOnlySpan<byte> text)
    {
        var digits = text is [(byte)'-' or (byte)'+', ..] ? text[1..] : text;
        if (digits.IsEmpty || !AreDigits(digits)) return null;
        long value = 0;
        foreach (var digit in digits) value = Math.Min((10 * value) + digit - '0', uint.MaxValue);
        return text[0] == '-' ? -value : value;
    }

    private static bool AreDigits(ReadOnlySpan<byte> text) => !text.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private static TableException NotANumber(ReadOnlySpan<byte> text) => TableException.Validation(
        "The parameter cannot be converted to a numeric value" + (text.IsEmpty ? "" : $": {Encoding.UTF8.GetString(text)}"));
}
