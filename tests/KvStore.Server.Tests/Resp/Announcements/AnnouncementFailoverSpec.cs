using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Testing;
using Microsoft.AspNetCore.Builder;

namespace KvStore.Server.Tests.Resp.Announcements;

/// <summary>The readers of announcements on three nodes with real links, which fail.</summary>
public sealed class AnnouncementFailoverSpec : IAsyncLifetime, IDisposable
{
    private readonly List<WebApplication> _listeners = [];
    private readonly List<RawRedis> _clients = [];
    private readonly int[] _ports = new int[3];
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(2));
    private KvTestCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await KvTestCluster.StartAsync(_ports.Length);
        for (var node = 0; node < _ports.Length; node++) await Listen(node);
    }

    public async Task DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        foreach (var listener in _listeners) await listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public void Dispose() => _patience.Dispose();

    [Fact]
    public async Task Blocked_clients_caches_and_subscribers_outlive_the_leader_of_their_keys()
    {
        await CreateStrongBucket();
        var (queue, strongQueue, cached) = (LedBy(0, "default", "q"), LedBy(0, "strong", "q"), LedBy(0, "default", "c"));
        var (writer, observer, cache, events) = (Connect(1), Connect(2), Connect(2), Connect(2));
        var (worker, strongWorker, reader) = (Connect(2), Connect(2), Connect(2));
        Assert.Equal("+OK", writer.Say("CONFIG SET notify-keyspace-events E$x"));
        events.Say("PSUBSCRIBE __keyevent@0__:*");
        cache.Say("CLIENT TRACKING ON");
        strongWorker.Say("KV.USE strong");
        Assert.Equal(("_", "+OK"), (cache.Exchange($"GET {cached}").Reply, writer.Say($"SET {cached} 1 PX 1")));
        Assert.Equal((Event("set"), Event("expired")), (events.Next(), events.Next()));
        Assert.StartsWith(">[$invalidate", cache.Next(), StringComparison.Ordinal);

        cache.Exchange($"GET {cached}");
        worker.Block(observer, $"BRPOP other {queue} 0");
        strongWorker.Block(observer, $"BLPOP {strongQueue} 0");
        reader.Block(observer, $"XREAD BLOCK 0 STREAMS {{{queue}}}x $");
        await _cluster.StopAsync(0);
        while (cache.Next() != ">[$invalidate _]") _patience.Token.ThrowIfCancellationRequested();
        Assert.Equal((":1", $"*[${queue} $job]"), (Retry(writer, $"LPUSH {queue} job"), worker.Next()));
        Assert.Equal("$1-0", Retry(writer, $"XADD {{{queue}}}x 1 f v"));
        Assert.Contains("*[$1-0 *[$f $v]]", reader.Next(), StringComparison.Ordinal);
        Assert.Equal(("+OK", Event("set")), (Retry(writer, $"SET {cached} 2"), events.Next()));
        writer.Say("KV.USE strong");
        Assert.Equal((":1", $"*[${strongQueue} $job]"), (Retry(writer, $"LPUSH {strongQueue} job"), strongWorker.Next()));

        await _cluster.RestartAsync(0);
        await Listen(0);
        var returned = Connect(0);
        Assert.True(SpinWait.SpinUntil(
            () => returned.Say("CONFIG GET notify-keyspace-events").EndsWith("$xE]", StringComparison.Ordinal),
            RedisLines.Patience));

        string Event(string name) => $">[$pmessage $__keyevent@0__:* $__keyevent@0__:{name} ${cached}]";
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_watch_reports_each_kind_of_change_and_outlives_every_node()
    {
        await CreateStrongBucket();
        foreach (var name in new[] { "strong", "default" })
        {
            var (bucket, redis) = (_cluster.Client.Bucket<string>(name), Connect(1));
            redis.Say($"KV.USE {name}");
            await using var changes = bucket.WatchPrefixAsync("user:", _patience.Token).GetAsyncEnumerator();
            Assert.Equal("LookAgain", await Next(changes));
            await bucket.SetAsync("other", "unwatched");
            await bucket.SetAsync("user:ada", "1");
            await Await(changes, "Changed user:ada");
            await bucket.DeleteAsync("user:ada");
            await Await(changes, "Deleted user:ada");
            redis.Say("SET user:alan 1 PX 1");
            await Await(changes, "Expired user:alan");
            redis.Say("FLUSHDB");
            await Await(changes, "LookAgain");
        }

        var keys = _cluster.Client.Bucket<string>();
        await using var watch = keys.WatchAsync("k", _patience.Token).GetAsyncEnumerator();
        Assert.Equal("LookAgain", await Next(watch));
        for (var node = 0; node < _ports.Length; node++)
        {
            await _cluster.StopAsync(node);
            await Await(watch, "LookAgain");
            Assert.Equal("+OK", Retry(Connect((node + 1) % 3), $"SET k {node}"));
            do await Next(watch);
            while (await keys.GetAsync("k") != $"{node}");
            await _cluster.RestartAsync(node);
            await Listen(node);
        }

        var missing = _cluster.Client.Bucket<string>("missing").WatchAsync("k", _patience.Token);
        Assert.Contains("no bucket", (await Assert.ThrowsAsync<KvException>(async () => await missing.FirstAsync())).Message);
    }

    [Fact]
    public async Task A_change_that_only_a_repair_brings_wakes_a_blocked_client_and_invalidates_a_cache()
    {
        var (writer, observer, worker, cache) = (Connect(0), Connect(2), Connect(2), Connect(2));
        cache.Say("CLIENT TRACKING ON");
        worker.Block(observer, "BLPOP jobs 0");
        cache.Exchange("GET k");
        _cluster.CutOff(2);
        Assert.Equal((">[$invalidate _]", ":1", "+OK"), (cache.Next(), Retry(writer, "LPUSH jobs j"), Retry(writer, "SET k 1")));
        await _cluster.HealAsync();
        Assert.Equal(("*[$jobs $j]", "$1"), (worker.Next(), Retry(observer, "GET k")));
        Assert.Equal(">[$invalidate _]", cache.Next());
    }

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

    /// <summary>Repeats a command while it is refused, as a client does during a failover.</summary>
    private static string Retry(RawRedis client, string line)
    {
        var reply = "";
        SpinWait.SpinUntil(
            () => !(reply = client.Say(line)).StartsWith("-TRYAGAIN", StringComparison.Ordinal), RedisLines.Patience);
        return reply;
    }

    /// <summary>The client may return before every node has the bucket, and a listener refuses one that its node lacks.</summary>
    private async Task CreateStrongBucket()
    {
        await _cluster.Client.EnsureBucketAsync("strong", BucketPolicy.Strong);
        Assert.All(Enumerable.Range(0, _ports.Length), node => Assert.True(SpinWait.SpinUntil(
            () => _cluster.NodeAt(node).Node!.Ring.Buckets.Find(BucketName.Create("strong")) is not null, RedisLines.Patience)));
    }

    private string LedBy(int node, string bucket, string prefix) => Enumerable.Range(0, 1000).Select(i => $"{prefix}{i}").First(
        key => _cluster.NodeAt(1).Node!.Ring.PreferenceList(new BucketKey(BucketName.Create(bucket), Key.Of(key)), 3).Primaries[0]
            == _cluster.NodeAt(node).Id);

    private async Task Listen(int node)
    {
        var (listener, port) = await RespNode.Listen(_cluster.NodeAt(node).Node!);
        _listeners.Add(listener);
        _ports[node] = port.Port;
    }

    private RawRedis Connect(int node)
    {
        _clients.Add(new RawRedis(_ports[node]));
        _clients[^1].Ask("HELLO", "3");
        return _clients[^1];
    }
}
