using KvStore.Core.Counting;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Counting;

public sealed class CountRecordSpec
{
    private static readonly CountRecord Record = new(new RingEpoch(1, 2), 300, new KeyTotals(4, 5, 1, 7));

    [Fact]
    public void The_encoding_is_that_of_the_format_description()
    {
        Assert.Equal([1, 1, 2, 0xAC, 2, 4, 5, 1, 7], Record.ToBytes());
        var large = Record with { AsOf = 1L << 50, Total = new KeyTotals(1L << 40, 1L << 50, 1L << 40, ulong.MaxValue) };
        Assert.Equal(large, CountRecord.Read(large.ToBytes()));
    }

    [Fact]
    public void Truncated_extended_and_negative_records_are_refused()
    {
        var bytes = Record.ToBytes();
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(CountRecord.Read(bytes.AsSpan(0, length))));
        Assert.Null(CountRecord.Read([.. bytes, 0]));
        Assert.Null(CountRecord.Read((Record with { Total = Record.Total.Negated() }).ToBytes()));
    }

    [Theory]
    [InlineData(0, 10_000)]
    [InlineData(1, 300)]
    public void A_count_with_expiring_keys_does_not_advance_without_their_times(long expiring, long reached)
    {
        var count = (Record with { Total = Record.Total with { Expiring = expiring } }).ToCount();
        count.Advance(10_000);
        Assert.Equal((reached, 4), (count.AsOf, count.Total.Keys));
    }
}
