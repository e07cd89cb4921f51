using KvStore.Redis.Server;
using KvStore.Redis.Server.Statistics;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>The counters behind INFO.</summary>
public sealed class RespStatisticsSpec
{
    [Fact]
    public void The_rate_is_that_of_the_last_complete_second()
    {
        var counter = new RateCounter();
        counter.Add(3, 5_100);
        counter.Add(4, 5_900);
        Assert.Equal(0, counter.PerSecond(5_999));
        counter.Add(1, 6_000);
        Assert.Equal(7, counter.PerSecond(6_500));
        Assert.Equal((0, 8), (counter.PerSecond(8_000), counter.Total));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(1_000)]
    [InlineData(4_000_000_000)]
    public void A_percentile_is_at_most_an_eighth_too_high(long microseconds)
    {
        var command = new CommandStatistics("get");
        for (var i = 0; i < 99; i++) command.RecordCall(TimeSpan.FromMicroseconds(microseconds), failed: false);
        command.RecordCall(TimeSpan.FromDays(1), failed: false);
        Assert.InRange(command.Percentile(0.5), microseconds, microseconds + microseconds / 8);
        Assert.Equal(uint.MaxValue, command.Percentile(0.999));
    }

    [Fact]
    public void Error_codes_from_scripts_cannot_grow_or_corrupt_INFO()
    {
        var statistics = new RespStatistics();
        string[] codes = ["a:b", "a\r\nb", "", new string('A', 65), .. Enumerable.Range(0, 200).Select(i => $"E{i}")];
        foreach (var code in codes) statistics.RecordReply(null, null, code);
        Assert.Equal((codes.Length, RespStatistics.MaxErrorCodes), (statistics.ErrorReplies, statistics.Errors().Count));
        Assert.All(statistics.Errors(), error => Assert.StartsWith("E", error.Key, StringComparison.Ordinal));
    }

    [Fact]
    public void A_connection_beyond_the_limit_is_counted_as_rejected()
    {
        var connections = new RespConnections(max: 1);
        Assert.NotNull(connections.TryEnter("first"));
        Assert.Null(connections.TryEnter("second"));
        Assert.Equal((1, 1), (connections.Accepted, connections.Rejected));
    }
}
