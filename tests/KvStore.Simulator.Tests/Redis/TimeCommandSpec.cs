using System.Globalization;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>TIME returns the time by which keys expire, also on a node whose clock is wrong.</summary>
public sealed class TimeCommandSpec
{
    [Theory]
    [InlineData(-2)]
    [InlineData(2)]
    public void An_expiry_that_is_computed_from_TIME_is_as_far_away_as_intended(int hours) => Run(async (world, cluster) =>
    {
        cluster.Nodes.Machine(0).ClockOffset = TimeSpan.FromHours(hours);
        await world.Delay(5 * Second);
        var client = await cluster.Connect(0);
        await client.Expect("SET k v", "+OK");

        var seconds = long.Parse((await client.Ask("TIME")).Texts[0], CultureInfo.InvariantCulture);
        await client.Ask($"EXPIREAT k {seconds + 60}");
        Assert.InRange(long.Parse((await client.Ask("TTL k")).Text, CultureInfo.InvariantCulture), 58, 61);
    });
}
