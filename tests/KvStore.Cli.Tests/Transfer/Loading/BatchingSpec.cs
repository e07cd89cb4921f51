using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Loading;

public sealed class BatchingSpec
{
    [Theory]
    [InlineData("a b c d e", "a b c | d e")]
    [InlineData("aaaa bbbb ccc d", "aaaa bbbb | ccc d")]
    [InlineData("a bbbbbbbbbbbb c", "a | bbbbbbbbbbbb | c")]
    [InlineData("a B C d", "a | B C | d")]
    [InlineData("", "")]
    public void A_batch_ends_at_its_count_at_its_bytes_and_before_a_foreign_element(string words, string expected)
    {
        var batches = words.Split(' ', StringSplitOptions.RemoveEmptyEntries).Batches(
            word => BatchSize.OfOne(word.Length),
            new BatchSize(Count: 3, Bytes: 10),
            (first, word) => char.IsUpper(first[0]) == char.IsUpper(word[0]));

        Assert.Equal(expected, string.Join(" | ", batches.Select(batch => string.Join(' ', batch))));
    }
}
