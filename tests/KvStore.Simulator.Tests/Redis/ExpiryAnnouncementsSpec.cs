using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>What subscribers and tracking clients are told when a time to live ends.</summary>
public sealed class ExpiryAnnouncementsSpec
{
    [Theory]
    [InlineData(RedisCluster.Default, "0")]
    [InlineData(RedisCluster.Strong, RedisCluster.Strong)]
    public void An_expiry_is_published_once_even_if_the_key_is_older_than_the_subscription(string bucket, string database) =>
        Run(async (world, cluster) =>
        {
            var client = await cluster.Connect(0, bucket);
            var events = await cluster.Connect(0);
            await client.Expect("SET early v PX 4000", "+OK");
            await events.Expect("CONFIG SET notify-keyspace-events Ex", "+OK");
            await events.Ask("PSUBSCRIBE __key*");
            await world.Delay(Second);
            client.Send("SET kept v PX 2000", "PERSIST kept", "SET gone v PX 2000", "DEL gone", "SET late v PX 1");
            Assert.Equal(["OK", "1", "OK", "1", "OK"], (await client.Receive(5)).Select(reply => reply.Text));
            await world.Delay(6 * Second);

            events.Send("PING");
            foreach (var key in (string[])["late", "early"])
                Assert.Equal($"*[$pmessage $__key* $__keyevent@{database}__:expired ${key}]", await events.Next());
            Assert.Equal("*[$pong $]", await events.Next());
            await client.Expect("EXISTS early late", ":0");
            await events.Expect("PING", "*[$pong $]");
        });

    [Fact]
    public void The_expiry_of_a_key_or_a_field_invalidates_a_tracked_key() => Run(async (world, cluster) =>
    {
        var reader = await cluster.Connect(0);
        var target = await cluster.Connect(0);
        var writer = await cluster.Connect(0);
        var id = (await target.Ask("CLIENT ID")).Text;
        await target.Ask("SUBSCRIBE __redis__:invalidate");
        await writer.Expect("SET r 1 PX 2000", "+OK");
        await writer.Expect("HSET h f v g v", ":2");
        await writer.Expect("HPEXPIRE h 4000 FIELDS 1 f", "*[:1]");
        await reader.Expect($"CLIENT TRACKING ON REDIRECT {id}", "+OK");
        await reader.Expect("EXISTS r", ":1");
        await reader.Expect("HLEN h", ":2");
        await world.Delay(Second);
        await target.Expect("PING", "*[$pong $]");
        await world.Delay(5 * Second);

        target.Send("PING");
        foreach (var key in (string[])["r", "h"])
            Assert.Equal($"*[$message $__redis__:invalidate *[${key}]]", await target.Next());
        await writer.Expect("HLEN h", ":1");
    });
}
