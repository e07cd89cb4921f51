using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>A connection with several commands in flight never finds a value in its cache that it has overwritten.</summary>
public sealed class PipelinedTrackingSpec
{
    [Theory]
    [InlineData("ON", "SET cached 1")]
    [InlineData("ON BCAST", "SET cached 1")]
    [InlineData("ON", "MSET cached 1 other 1")]
    [InlineData("ON", "EVAL return\tredis.call('SET','cached',1) 0")]
    [InlineData("ON", "FLUSHDB")]
    public void A_write_is_invalidated_before_its_reply(string mode, string write) => Run(async (_, cluster) =>
    {
        var client = await Track(cluster, mode);

        client.Send(write, "INCR later", "PING");

        Assert.Contains("invalidate", await client.Next(), StringComparison.Ordinal);
    });

    [Fact]
    public void The_invalidation_follows_an_earlier_read_of_the_key() => Run(async (_, cluster) =>
    {
        var client = await Track(cluster, "ON");

        client.Send("MSET slow 1 other 1", "GET cached", "SET cached 1", "PING");

        string[] messages = [await client.Next(), await client.Next(), await client.Next(), await client.Next()];
        Assert.Equal(["+OK", "$0", ">[$invalidate *[$cached]]", "+OK"], messages);
    });

    [Fact]
    public void With_NOLOOP_it_is_not_invalidated() => Run(async (_, cluster) =>
    {
        var client = await Track(cluster, "ON NOLOOP");

        client.Send("SET cached 1", "INCR later");

        Assert.Equal("+OK", await client.Next());
    });

    private static async Task<RedisConnection> Track(RedisCluster cluster, string mode)
    {
        var client = await cluster.Connect(0);
        await client.Expect("SET cached 0", "+OK");
        await client.Ask("HELLO 3");
        await client.Expect($"CLIENT TRACKING {mode}", "+OK");
        await client.Expect("GET cached", "$0");
        return client;
    }
}
