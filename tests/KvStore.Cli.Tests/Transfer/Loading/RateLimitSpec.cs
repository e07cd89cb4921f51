using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Loading;

public sealed class RateLimitSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(19)]
    [InlineData(1000)]
    [InlineData(int.MaxValue)]
    public void The_first_batch_does_not_wait_at_any_rate(int rate)
    {
        using var limit = RateLimit.Of(rate)!;
        Assert.True(limit.Wait(RateLimit.BatchSize(rate, 1000), CancellationToken.None).IsCompletedSuccessfully);
    }
}
