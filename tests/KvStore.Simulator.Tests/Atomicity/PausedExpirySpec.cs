using System.Globalization;
using System.Net;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Users;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Atomicity;

/// <summary>A write that waits for a script's listing gets its whole time to live.</summary>
public sealed class PausedExpirySpec
{
    private const string Key = "cache:a";

    [Theory]
    [InlineData(RedisCluster.Default, "If-None-Match")]
    [InlineData(RedisCluster.Default, "If-Match")]
    [InlineData(RedisCluster.Strong, "If-None-Match")]
    public void A_conditional_HTTP_put_counts_it_from_its_effect(string bucket, string condition) => Run(async (world, cluster) =>
    {
        var http = new SimulatedHttp(cluster.Nodes, () => world.Delay(60 * Second), bucket);
        var url = $"/v1/buckets/{bucket}/keys/{Key}";
        await cluster.Ask(bucket, $"SET {Key} old");
        using var get = new HttpRequestMessage(HttpMethod.Get, url);
        using var read = await http.Send(node: 0, get);
        if (condition == "If-None-Match") await cluster.Ask(bucket, $"DEL {Key}");
        using var put = new HttpRequestMessage(HttpMethod.Put, $"{url}?ttl=10") { Content = new StringContent("new") };
        put.Headers.Add(condition, condition == "If-Match" ? read.Headers.ETag!.Tag : "*");

        await AssertWholeLife(world, cluster, bucket, async () =>
        {
            using var response = await http.Send(node: 0, put);
            Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
            Assert.NotNull(response.Headers.ETag);
        });
    });

    [Theory]
    [InlineData(RedisCluster.Default, false)]
    [InlineData(RedisCluster.Default, true)]
    [InlineData(RedisCluster.Strong, false)]
    public void So_does_the_write_that_kv_put_sends(string bucket, bool ifAbsent) => Run(async (world, cluster) =>
    {
        var client = new Application(world, cluster.Nodes, world.AddMachine("application")).Client;
        var key = Core.Identity.Key.Of(Key);
        var value = "new"u8.ToArray();
        var life = 10 * Second;
        await client.GetTimeAsync();

        // A partition's first write needs an election, which is not part of the pause.
        await cluster.Ask(bucket, $"SET {Key} old");
        await cluster.Ask(bucket, $"DEL {Key}");

        await AssertWholeLife(world, cluster, bucket, async () =>
        {
            var options = new PutOptions { ExpiresAt = await client.GetTimeAsync() + life, TimeToLive = life };
            var strong = new StrongPutOptions { ExpiresAt = options.ExpiresAt, TimeToLive = life };
            if (bucket == RedisCluster.Strong) await client.Strong(BucketName.Create(bucket)).WriteAsync(key, value, strong);
            else if (ifAbsent) await client.PutIfAbsentAsync(key, value, options);
            else await client.OverwriteAsync(key, value, options);
        });
    });

    /// <summary>Pauses a write with a time to live of ten seconds, and compares its expiry with the end of the pause.</summary>
    private static async Task AssertWholeLife(World world, RedisCluster cluster, string bucket, Func<Task> write)
    {
        await cluster.Ask(bucket, "KEYS *");
        var client = await cluster.Connect(bucket: bucket);
        world.Network.ExtraDelay = Second / 20;
        var listing = cluster.Ask(bucket, "EVAL return#redis.call('KEYS','cache:*') 0");
        await world.Delay(Second);

        var waited = await world.Time(write());

        world.Network.ExtraDelay = TimeSpan.Zero;
        var reply = $"{await client.Ask($"PTTL {Key}")}";
        var left = TimeSpan.FromMilliseconds(long.Parse(reply[1..], CultureInfo.InvariantCulture));
        Assert.InRange(waited, 1.2 * Second, TimeSpan.MaxValue);
        Assert.InRange(left, 9 * Second, 10 * Second);
        await listing;
    }
}
