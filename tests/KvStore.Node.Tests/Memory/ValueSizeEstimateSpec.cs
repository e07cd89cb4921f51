using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

/// <summary>Tests the memory that the Redis listener reserves for a value that it has not read yet.</summary>
public sealed class ValueSizeEstimateSpec
{
    [Theory]
    [InlineData(1000, 1000)]
    [InlineData(4 << 20, 1 << 20)]
    [InlineData(8 << 20, 2 << 20)]
    public void The_estimate_starts_at_a_quarter_of_a_large_limit(int limit, int start) =>
        Assert.Equal(start, new ValueSizeEstimate(limit).Bytes);

    [Fact]
    public void The_estimate_rises_to_the_largest_value_seen_but_not_above_the_limit()
    {
        var estimate = new ValueSizeEstimate(4 << 20);
        estimate.Observe(3 << 20);
        estimate.Observe(10);
        Assert.Equal(3 << 20, estimate.Bytes);
        estimate.Observe(16 << 20);
        Assert.Equal(4 << 20, estimate.Bytes);
    }
}
