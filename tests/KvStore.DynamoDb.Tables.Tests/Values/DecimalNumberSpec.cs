using System.Numerics;
using KvStore.DynamoDb.Tables.Errors;
using static KvStore.DynamoDb.Tables.Values.RandomValues;

namespace KvStore.DynamoDb.Tables.Values;

public sealed class DecimalNumberSpec
{
    [Fact]
    public void Every_spelling_of_a_number_has_one_encoding_and_one_text()
    {
        var values = new RandomValues(1);
        for (var i = 0; i < Rounds; i++)
        {
            var number = values.ScaledNumber();
            var encoded = Encode(number);
            Assert.Equal(Plain(number), DecimalNumber.ToText(encoded));
            Assert.Equal(encoded, DecimalNumber.Parse($"{number}E-{Scale}"));
            Assert.Equal(encoded, DecimalNumber.Parse($"{(number < 0 ? "-" : "+")}00{BigInteger.Abs(number)}0.00e-{Scale + 1}"));
            Assert.Equal(long.CreateSaturating(number / BigInteger.Pow(10, Scale)), DecimalNumber.Truncate(encoded));
            Assert.InRange(DecimalNumber.Measure(encoded), 1, 22);
        }
    }

    [Fact]
    public void Encodings_sort_as_their_numbers_do()
    {
        var values = new RandomValues(2);
        var numbers = Enumerable.Range(0, Rounds).Select(_ => values.ScaledNumber()).Distinct().Order().ToList();
        foreach (var (lower, higher) in numbers.Zip(numbers.Skip(1)))
            Assert.True(Encode(lower).AsSpan().SequenceCompareTo(Encode(higher)) < 0, $"{Plain(lower)} < {Plain(higher)}");
    }

    [Fact]
    public void A_sum_is_exact_or_refused()
    {
        var values = new RandomValues(3);
        var exact = 0;
        for (var i = 0; i < Rounds; i++)
        {
            var a = values.ScaledNumber();
            var b = values.ScaledNumber();
            var subtract = values.OneOf(true, false);
            var sum = subtract ? a - b : a + b;
            var digits = $"{BigInteger.Abs(sum)}";
            if (sum.IsZero || (digits.TrimEnd('0').Length <= 38 && digits.Length - 1 - Scale is >= -130 and <= 125))
            {
                Assert.Equal(Plain(sum), DecimalNumber.ToText(DecimalNumber.Add(Encode(a), Encode(b), subtract)));
                exact++;
            }
            else
            {
                Assert.Throws<TableException>(() => DecimalNumber.Add(Encode(a), Encode(b), subtract));
            }
        }
        Assert.InRange(exact, Rounds / 10, Rounds * 9 / 10);
    }

    [Theory]
    [InlineData("1E126", "Number overflow")]
    [InlineData("1e99999999999999999999999", "Number overflow")]
    [InlineData("-9.9e-131", "Number underflow")]
    [InlineData("1.00000000000000000000000000000000000001", "more than 38 significant digits")]
    [InlineData("", "cannot be converted")]
    [InlineData(".", "cannot be converted")]
    [InlineData("-", "cannot be converted")]
    [InlineData("1e", "cannot be converted")]
    [InlineData("1.2.3", "cannot be converted")]
    [InlineData(" 1", "cannot be converted")]
    [InlineData("NaN", "cannot be converted")]
    public void An_invalid_number_is_refused(string text, string message) =>
        Assert.Contains(
            message, Assert.Throws<TableException>(() => DecimalNumber.Parse(text)).Message, StringComparison.Ordinal);

    private static byte[] Encode(BigInteger scaled) => DecimalNumber.Parse(Plain(scaled));
}
