using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>As in Redis, the expiry of a hash's field is a change of its key.</summary>
public sealed class FieldExpirySpec
{
    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_field_that_expires_after_WATCH_aborts_the_transaction(string bucket) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0, bucket);
        await client.Expect("HSET h a 1 b 2 c 3", ":3");
        await client.Expect("HPEXPIRE h 1000 FIELDS 1 a", "*[:1]");
        await client.Expect("HPEXPIRE h 60000 FIELDS 1 b", "*[:1]");

        Assert.True((await CommitAfter(2 * Second)).IsNull);
        Assert.Equal("*[+OK]", $"{await CommitAfter(2 * Second)}");

        async Task<RedisReply> CommitAfter(TimeSpan delay)
        {
            await client.Expect("WATCH h", "+OK");
            await world.Delay(delay);
            client.Send("MULTI", "SET other 1", "EXEC");
            return (await client.Receive(3))[2];
        }
    });

    [Theory]
    [InlineData(RedisCluster.Default, 3)]
    [InlineData(RedisCluster.Strong, 3)]
    [InlineData(RedisCluster.Default, 2000)]
    public void BCAST_reports_each_expiry_of_a_field_of_an_older_hash(string bucket, int fields) => Run(async (world, cluster) =>
    {
        var writer = await cluster.Connect(0, bucket);
        await writer.Ask($"HSET user:1 {string.Join(' ', Enumerable.Range(0, fields).Select(field => $"f{field} value"))}");
        await writer.Expect("HPEXPIRE user:1 5000 FIELDS 1 f0", "*[:1]");
        await writer.Expect("HPEXPIRE user:1 9000 FIELDS 1 f1", "*[:1]");
        await world.Delay(3 * Second);
        var target = await Broadcast(cluster, "user:");

        await world.Delay(Second);
        Assert.Empty(await Invalidations(target));
        await world.Delay(3 * Second);
        Assert.Equal(["user:1"], await Invalidations(target));
        await world.Delay(4 * Second);
        Assert.Equal(["user:1"], await Invalidations(target));
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void BCAST_follows_the_changes_of_a_fields_expiry(string bucket) => Run(async (world, cluster) =>
    {
        var writer = await cluster.Connect(0, bucket);
        var target = await Broadcast(cluster, "user:");
        foreach (var key in (string[])["user:1", "user:2", "other"])
        {
            await writer.Expect($"HSET {key} a 1 b 2", ":2");
            await writer.Expect($"HPEXPIRE {key} 5000 FIELDS 1 a", "*[:1]");
        }
        await writer.Expect("HPERSIST user:2 FIELDS 1 a", "*[:1]");
        await world.Delay(4 * Second);
        await Invalidations(target);

        await world.Delay(3 * Second);

        Assert.Equal(["user:1"], await Invalidations(target));
    });

    private static async Task<RedisConnection> Broadcast(RedisCluster cluster, string prefix)
    {
        var reader = await cluster.Connect(1);
        var target = await cluster.Connect(1);
        var id = (await target.Ask("CLIENT ID")).Text;
        await target.Ask("SUBSCRIBE __redis__:invalidate");
        await reader.Expect($"CLIENT TRACKING ON BCAST PREFIX {prefix} REDIRECT {id}", "+OK");
        return target;
    }

    /// <summary>Returns the keys that have been invalidated since the last call.</summary>
    private static async Task<List<string>> Invalidations(RedisConnection target)
    {
        const string Head = "*[$message $__redis__:invalidate *[$";
        var keys = new List<string>();
        target.Send("PING");
        for (var push = await target.Next(); push != "*[$pong $]"; push = await target.Next())
            keys.Add(push.StartsWith(Head, StringComparison.Ordinal) ? push[Head.Length..^2] : push);
        return keys;
    }
}
