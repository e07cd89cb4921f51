using System.Globalization;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.SizeLimits;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;
using KvStore.Wire;
using static KvStore.Simulator.CrossPartitionSession;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Buckets with a size limit, as Redis clients of the first node see them.</summary>
[Trait("Run", "Release")]
public sealed partial class EvictionSpec : IDisposable
{
    private const string Full = "-OOM command not allowed when used memory > 'maxmemory'. Bucket";

    private static readonly string Value = new('v', 1000);

    private readonly World _world = new(new SimulationOptions { MaxSteps = 2_000_000 });
    private RedisCluster _cluster = null!;
    private RedisConnection _client = null!;
    private ulong _requests;

    private SimulatedCluster Nodes => _cluster.Nodes;

    [Fact]
    public void A_cache_keeps_the_keys_in_use_and_leaves_other_databases_alone() => Run("100k allkeys-lru", async () =>
    {
        var jobs = await _cluster.Connect(1, "db1");
        var events = await _cluster.Connect(2);
        await _client.Expect("CONFIG SET notify-keyspace-events Ee", "+OK");
        await events.Ask("SUBSCRIBE __keyevent@0__:evicted");
        await Write("job", 150, client: jobs);
        await Write("hot", 10);
        await _client.Expect($"HSET hash field {Value}", ":1");
        for (var round = 0; round < 20; round++)
        {
            await Write($"cold{round}:", 15);
            _client.Send(Enumerable.Range(0, 10).Select(i => $"GET hot{i}").Append("HGET hash field"));
            Assert.All(await _client.Receive(11), reply => Assert.Equal(Value, reply.Text));
            await Wait(0.5);
        }
        await Wait(2);

        Assert.InRange(await Info("used_memory_dataset"), 85_000, 100_000);
        Assert.InRange(await Info("evicted_keys"), 1, 230);
        Assert.Contains("$cold", await events.Next());
        await jobs.Expect("DBSIZE", ":150");
        await jobs.Expect("CONFIG GET maxmemory*", "*[$maxmemory $0 $maxmemory-policy $noeviction]");
    });

    [Fact]
    public void A_stale_replica_brings_back_no_predecessor_of_an_evicted_value() => Run("20k allkeys-lru", async () =>
    {
        await _client.Expect("SET page old", "+OK");
        await Wait(1);
        Nodes.Crash(2, CrashKind.Reset);
        await Wait(2);
        await _client.Expect("SET page new", "+OK");
        await Write("later", 60);
        await Wait(3);
        await _client.Expect("EXISTS page", ":0");

        await Nodes.Start(2);
        await Nodes.Connected();
        Assert.True((await (await _cluster.Connect(2)).Ask("GET page")).IsNull);
    });

    [Fact]
    public void A_victim_that_is_rewritten_or_reserved_after_its_scan_is_kept() => Run("10m allkeys-lru", async () =>
    {
        var fields = string.Join(' ', Enumerable.Range(0, 300).Select(i => $"f{i} {Value}"));
        foreach (var (create, edit) in new[] { ("SET k 1", "SET k 1"), ($"HSET k {fields}", "HDEL k f1"), ("INCR k", "INCR k") })
        {
            await _client.Ask(create);
            var scanned = await Scan("k");
            await _client.Ask(edit);
            Assert.False(await Evict(scanned));
            Assert.True(await Evict(await Scan("k")));
            await _client.Expect("EXISTS k", ":0");
        }

        await _client.Expect("INCR k", ":1");
        var transaction = new OpenTransaction(Nodes.Listener(0)!.Spaces.Gateway);
        var increment = InvocationCodec.Encode(Transaction.Of([], [CommandSession.InvocationOf(["INCR", "k"])]));
        Assert.NotNull((await transaction.Hold([new TransactionPart(KeyOf("k"), increment)])).Replies);
        Assert.False(await Evict(await Scan("k")));
        Assert.NotNull((await transaction.Commit([], [])).Replies);
        await _client.Expect("GET k", "$2");
    });

    [Fact]
    public void A_leader_in_the_minority_evicts_nothing() => Run(
        "10m allkeys-lru",
        async () =>
        {
            var ids = Enumerable.Range(0, 5).Select(node => Nodes.Node(node)!.Settings.Id).ToList();
            int[] primaries = [.. Nodes.Ring(0)!.PreferenceList(KeyOf("h"), 3).Primaries.Select(id => ids.IndexOf(id))];
            await _client.Expect("HSET h a 1", ":1");
            Nodes.Split(primaries[1..]);
            await Wait(15);
            await (await _cluster.Connect(primaries[0])).Expect("HSET h b 2", ":1");
            await (await _cluster.Connect(primaries[1])).Expect("HSET h c 3", ":1");
            Assert.False(await Evict(await Scan("h", primaries[0]), primaries[0]));
            Nodes.HealAll();
            await Wait(20);
            await _client.Expect("HLEN h", ":3");
        },
        nodes: 5);

    [Fact]
    public void Nodes_that_consider_each_other_slow_evict_the_excess_once() => Run(
        "10m allkeys-lru",
        async () =>
        {
            await Write("page", 400);
            Nodes.Split([3, 4]);
            await Wait(25);
            Nodes.HealAll();
            await Nodes.Connected();
            Assert.NotEqual(default, Nodes.Node(0)!.SlowReasonOf(Nodes.Node(3)!.Settings.Id));
            Assert.NotEqual(default, Nodes.Node(3)!.SlowReasonOf(Nodes.Node(0)!.Settings.Id));

            await _client.Expect("CONFIG SET maxmemory 250k", "+OK");
            await Wait(12);
            Assert.InRange(await Info("used_memory_dataset"), 225_000, 250_000);
        },
        nodes: 5);

    [Fact]
    public void One_partition_may_use_the_whole_limit() => Run("100k allkeys-lru", async () =>
    {
        await Nodes.Node(0)!.RingOwner.Ask(
            new RingCommands.ChangeBucket(new BucketChange.Empty(BucketName.Default) { Placement = KeyPlacement.Together }),
            Timeout.InfiniteTimeSpan);
        await Write("old", 90);
        await Wait(2);
        await _client.Expect("DBSIZE", ":90");
        await Write("new", 50);
        await Wait(2);
        Assert.InRange(await Info("used_memory_dataset"), 93_000, 100_000);
        Assert.Equal(50, (await _client.Ask("KEYS new*")).Texts.Length);
    });

    [Fact]
    public void A_cache_that_cannot_evict_enough_refuses_to_grow() => Run("20k volatile-lru", async () =>
    {
        await Write("expiring", 10, " EX 1000");
        await Write("kept", 30);
        await Wait(12);
        await _client.Expect("DBSIZE", ":30");
        await ExpectFull("SET more 1");
        await _client.Expect("CONFIG SET maxmemory-policy allkeys-lfu", "+OK");
        await Wait(3);
        await _client.Expect("SET more 1", "+OK");
    });

    [Fact]
    public void Expired_values_are_deleted_while_a_primary_is_down() => Run("10m allkeys-lru", async () =>
    {
        Nodes.Crash(2, CrashKind.Reset);
        await Wait(2);
        await Write("brief", 10, " EX 1");
        await Write("lasting", 1, " EX 1000");
        await Wait(62);
        for (var i = 0; i < 10; i++) Assert.True(StateOf($"brief{i}", 0).Siblings is [{ IsTombstone: true }]);
        Assert.Equal(10, Enumerable.Range(0, 2).Sum(node => Nodes.Node(node)!.Sizes.All.Single().Tombstones));
        await _client.Expect("DBSIZE", ":1");
    });

    [Fact]
    public void A_nearly_full_disk_refuses_only_the_writes_of_caches() => Run("100m allkeys-lru", async () =>
    {
        await Write("page", 600);
        await Wait(2);
        var files = Nodes.Files(1);
        files.CapacityBytes -= files.FreeBytes("/data") - 2000;
        await Wait(15);
        await ExpectFull("SET more 1");
        await _cluster.Ask("db1", "SET job 1");
        files.CapacityBytes = long.MaxValue;
        await Wait(15);
        await _client.Expect("SET more 1", "+OK");
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_quota_refuses_growth_but_lets_consumers_free_space(string bucket) => Run("0 noeviction", async () =>
    {
        await _client.Ask($"KV.USE {bucket}");
        await _client.Expect($"RPUSH queue {Value} {Value} {Value}", ":3");
        await _client.Expect("XADD stream 1-1 a b", "$1-1");
        await _client.Expect("XGROUP CREATE stream group 0", "+OK");
        await _client.Expect("CONFIG SET maxmemory 2k", "+OK");
        await Wait(2);
        foreach (var command in new[] { "SET a 1", "INCR a", "RPUSH queue x", "EVAL return(redis.call('SET',KEYS[1],1)) 1 a" })
            await ExpectFull(command);
        _client.Send("MULTI", "LPOP queue", "SET a 1", "EXEC");
        Assert.StartsWith(Full, $"{(await _client.Receive(4))[^1]}");
        _client.Send("SELECT 1", "SET a 1", "MOVE a 0", "EXISTS a", "SELECT 0");
        Assert.Matches(@"^\+OK \+OK -OOM .* :1 \+OK$", string.Join(' ', (await _client.Receive(5)).Select(reply => $"{reply}")));

        Assert.Contains("1-1", (await _client.Ask("XREADGROUP GROUP group me BLOCK 10 STREAMS stream >")).Texts);
        await _client.Expect("EXPIRE queue 1000", ":1");
        Assert.Equal(3, (await _client.Ask("LPOP queue 3")).Texts.Length);
        await Wait(6);
        await _client.Expect("SET a 1", "+OK");
    });

    [Fact]
    public void Every_leader_refuses_within_a_second_of_a_burst_on_one_key() => Run("100k noeviction", async () =>
    {
        await Wait(2);
        await _client.Expect($"SET large {new string('v', 200_000)}", "+OK");

        await Wait(1);

        for (var key = 0; key < 20; key++) await ExpectFull($"SET small{key} 1");
    });

    [Fact]
    public void Only_a_setting_lets_a_client_change_the_limit() => Run("1GB volatile-ttl", async () =>
    {
        var other = await _cluster.Connect(1);
        Assert.Contains("config-set-maxmemory", (await other.Ask("CONFIG SET slowlog-max-len 1 maxmemory 1")).Text);
        await other.Expect("CONFIG GET slowlog-max-len", "*[$slowlog-max-len $128]");
        await other.Expect("CONFIG SET maxmemory 1024mb", "+OK");
        foreach (var wrong in new[] { "maxmemory -1", "maxmemory 1x", "maxmemory 99999999999gb", "maxmemory-policy lru" })
            Assert.StartsWith("ERR CONFIG SET failed", (await _client.Ask($"CONFIG SET {wrong}")).Text);
        await other.Expect("CONFIG GET maxmemory*", "*[$maxmemory $1073741824 $maxmemory-policy $volatile-ttl]");
        await _client.Ask("KV.USE strong");
        Assert.Contains("cannot evict", (await _client.Ask("CONFIG SET maxmemory 1 maxmemory-policy allkeys-lru")).Text);
        Assert.Equal(0, await Info("maxmemory"));
    });

    public void Dispose() => _world.Dispose();

    private void Run(string limit, Func<Task> test, int nodes = 3)
    {
        _cluster = new RedisCluster(_world, new SimulatedCluster(_world, nodes));
        _world.Run(async () =>
        {
            await _cluster.Start();
            await Wait(2);
            Nodes.Listener(0)!.MaySetMaxMemory = true;
            _client = await _cluster.Connect(0);
            await _client.Expect($"CONFIG SET maxmemory {limit.Split(' ')[0]} maxmemory-policy {limit.Split(' ')[1]}", "+OK");
            await test();
        });
    }

    private async Task Write(string prefix, int count, string options = "", RedisConnection? client = null)
    {
        (client ??= _client).Send(Enumerable.Range(0, count).Select(i => $"SET {prefix}{i} {Value}{options}"));
        Assert.All(await client.Receive(count), reply => Assert.Equal("+OK", $"{reply}"));
    }

    private async Task ExpectFull(string command) => Assert.StartsWith(Full, $"{await _client.Ask(command)}");

    private async Task<long> Info(string name) => long.Parse(
        (await _client.Ask("INFO memory stats")).Text.Split($"\n{name}:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    private SiblingSet StateOf(string key, int node)
    {
        var record = Nodes.Node(node)!.Disk.Store.Get(DataKeys.State(Nodes.Ring(node)!.PartitionOf(KeyOf(key)), KeyOf(key)));
        return SiblingSetCodec.TryRead(record, out var state) ? state : SiblingSet.Empty;
    }

    private async Task<Victim> Scan(string key, int node = 0)
    {
        await Wait(0.2);
        return Victim.Of(Key.Of(key), StateOf(key, node), Nodes.Ring(node)!.Buckets.Limited[0], now: 0)!.Value;
    }

    private async Task<bool> Evict(Victim victim, int node = 0)
    {
        var request = new ClientProtocol.RunCommand(
            new RequestId(7, ++_requests), new BucketKey(BucketName.Default, victim.Key),
            new Eviction(WhenFull.Evict, [victim]).Encode(), TimeSpan.FromSeconds(2));
        var reply = await Nodes.Coordinator(node)!.Ask<object>(new InternalCommand(request), Timeout.InfiniteTimeSpan);
        return reply is ClientProtocol.CommandDone { Result: RequestResult.Done } done && done.Answer.Span[0] == 1;
    }

    private Task Wait(double seconds) => _world.Delay(TimeSpan.FromSeconds(seconds));
}
