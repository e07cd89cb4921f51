using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>The readers of announcements on three nodes, which fail.</summary>
public sealed class AnnouncementFailoverSpec
{
    private const string InvalidateAll = ">[$invalidate _]";

    [Fact]
    public void Blocked_clients_caches_and_subscribers_outlive_the_leader_of_their_keys() => Run(async (world, cluster) =>
    {
        var queue = LedByFirst("default", "q");
        var strongQueue = LedByFirst("strong", "q");
        var cached = LedByFirst("default", "c");
        var writer = await cluster.Connect(1);
        var events = await cluster.Connect(2);
        var cache = await OpenCache(cluster);
        var worker = await cluster.Connect(2);
        var reader = await cluster.Connect(2);
        var strongWorker = await cluster.Connect(2, RedisCluster.Strong);
        await writer.Expect("CONFIG SET notify-keyspace-events E$x", "+OK");
        await events.Ask("PSUBSCRIBE __keyevent@0__:*");
        await cache.Expect($"GET {cached}", "_");
        await writer.Expect($"SET {cached} 1 PX 1", "+OK");
        Assert.Equal((Event("set"), Event("expired")), (await events.Next(), await events.Next()));
        Assert.Equal($">[$invalidate *[${cached}]]", await cache.Next());

        worker.Send($"BRPOP other {queue} 0");
        strongWorker.Send($"BLPOP {strongQueue} 0");
        reader.Send($"XREAD BLOCK 0 STREAMS {{{queue}}}x $");
        await world.Delay(2 * Second);
        await cache.Expect($"GET {cached}", "_");
        await cluster.Nodes.Stop(0);
        Assert.Equal(InvalidateAll, await cache.Next());
        await writer.Expect($"LPUSH {queue} job", ":1");
        Assert.Equal($"*[${queue} $job]", await worker.Next());
        await writer.Expect($"XADD {{{queue}}}x 1 f v", "$1-0");
        Assert.Contains("*[$1-0 *[$f $v]]", await reader.Next(), StringComparison.Ordinal);
        await writer.Expect($"SET {cached} 2", "+OK");
        Assert.Equal(Event("set"), await events.Next());
        await writer.Expect("KV.USE strong", "+OK");
        await writer.Expect($"LPUSH {strongQueue} job", ":1");
        Assert.Equal($"*[${strongQueue} $job]", await strongWorker.Next());

        await cluster.Nodes.Start(0);
        await cluster.Nodes.Connected();
        await world.Delay(2 * Second);
        await (await cluster.Connect(0)).Expect("CONFIG GET notify-keyspace-events", "*[$notify-keyspace-events $$xE]");

        string Event(string name) => $"*[$pmessage $__keyevent@0__:* $__keyevent@0__:{name} ${cached}]";

        string LedByFirst(string bucket, string prefix) => Enumerable.Range(0, 1000).Select(i => $"{prefix}{i}").First(
            key => cluster.Nodes.Ring(0)!.PreferenceList(new BucketKey(BucketName.Create(bucket), Key.Of(key)), 3).Primaries[0]
                == cluster.Nodes.Node(0)!.Settings.Id);
    });

    [Fact]
    public void A_change_that_only_a_repair_brings_wakes_a_blocked_client_and_invalidates_a_cache() =>
        Run(async (world, cluster) =>
        {
            var writer = await cluster.Connect(0);
            var worker = await cluster.Connect(2);
            var cache = await OpenCache(cluster);
            worker.Send("BLPOP jobs 0");
            await cache.Expect("GET k", "_");
            await world.Delay(Second);
            cluster.Nodes.Isolate(2);
            Assert.Equal(InvalidateAll, await cache.Next());
            await world.Delay(10 * Second);
            await writer.Expect("LPUSH jobs j", ":1");
            await writer.Expect("SET k 1", "+OK");
            // Only an invalidation after the network partition counts.
            cache.Send("PING");
            while (true)
            {
                var push = await cache.Next();
                if (push == "+PONG") break;
                Assert.Equal(InvalidateAll, push);
            }
            cluster.Nodes.HealAll();
            Assert.Equal("*[$jobs $j]", await worker.Next());
            await worker.Expect("GET k", "$1");
            Assert.Equal(InvalidateAll, await cache.Next());
        });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_watch_reports_the_expiry_of_a_field_without_its_first_primary(string name) => Run(async (world, cluster) =>
    {
        var writer = await cluster.Connect(0, name);
        await writer.Expect("HSET h a 1 b 2", ":2");
        await writer.Expect("HPEXPIRE h 20000 FIELDS 1 a", "*[:1]");
        await world.Delay(3 * Second);
        var client = new Application(world, cluster.Nodes, world.AddMachine("application")).Client;
        await using var changes = client.Bucket<string>(name).WatchAsync("h").GetAsyncEnumerator();
        Assert.Equal("LookAgain", await Next(changes));
        var first = cluster.Nodes.Ring(0)!.PreferenceList(new BucketKey(BucketName.Create(name), Key.Of("h")), 3).Primaries[0];
        await cluster.Nodes.Stop(Enumerable.Range(0, 3).Single(node => cluster.Nodes.Node(node)!.Settings.Id == first));

        var changed = Await(changes, "Changed h");

        Assert.Same(changed, await Task.WhenAny(changed, world.Delay(20 * Second)));
    });

    [Fact]
    public void A_watch_reports_each_kind_of_change_and_outlives_every_node() => Run(async (world, cluster) =>
    {
        var client = new Application(world, cluster.Nodes, world.AddMachine("application")).Client;
        foreach (var name in new[] { RedisCluster.Strong, RedisCluster.Default })
        {
            var bucket = client.Bucket<string>(name);
            var redis = await cluster.Connect(1, name);
            await using var changes = bucket.WatchPrefixAsync("user:").GetAsyncEnumerator();
            Assert.Equal("LookAgain", await Next(changes));
            await bucket.SetAsync("other", "unwatched");
            await bucket.SetAsync("user:ada", "1");
            await Await(changes, "Changed user:ada");
            await bucket.DeleteAsync("user:ada");
            await Await(changes, "Deleted user:ada");
            await redis.Expect("SET user:alan 1 PX 1", "+OK");
            await Await(changes, "Expired user:alan");
            await redis.Expect("FLUSHDB", "+OK");
            await Await(changes, "LookAgain");
        }

        var keys = client.Bucket<string>();
        await using var watch = keys.WatchAsync("k").GetAsyncEnumerator();
        Assert.Equal("LookAgain", await Next(watch));
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            await cluster.Nodes.Stop(node);
            await Await(watch, "LookAgain");
            await (await cluster.Connect((node + 1) % 3)).Expect($"SET k {node}", "+OK");
            do await Next(watch);
            while (await keys.GetAsync("k") != $"{node}");
            await cluster.Nodes.Start(node);
            await cluster.Nodes.Connected();
        }

        var missing = client.Bucket<string>("missing").WatchAsync("k");
        Assert.Contains("no bucket", (await Assert.ThrowsAsync<KvException>(async () => await missing.FirstAsync())).Message);
    });

    private static async Task<string> Next(IAsyncEnumerator<KeyChange> changes)
    {
        Assert.True(await changes.MoveNextAsync());
        return $"{changes.Current}";
    }

    /// <summary>A replica that is late causes a further event, but never one for a key outside the watch.</summary>
    private static async Task Await(IAsyncEnumerator<KeyChange> changes, string expected)
    {
        while (await Next(changes) != expected) Assert.NotEqual("other", changes.Current.Name);
    }

    private static async Task<RedisConnection> OpenCache(RedisCluster cluster)
    {
        var cache = await cluster.Connect(2);
        await cache.Ask("HELLO 3");
        await cache.Expect("CLIENT TRACKING ON", "+OK");
        return cache;
    }
}
