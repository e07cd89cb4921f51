using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Simulator.Combined.Audits;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>RENAME of collections that no single write can hold.</summary>
public sealed class LargeRenameSpec : IDisposable
{
    /// <summary>With this many fields, a hash is copied to another partition in pieces.</summary>
    private const int InPieces = 40;

    /// <summary>With this many, it exceeds what a command may write.</summary>
    private const int AboveWriteLimit = 580;

    private static readonly string Value = new('v', 30_000);

    private readonly World _world = new(new SimulationOptions { MaxSteps = 2_000_000 });
    private RedisCluster _cluster = null!;
    private RedisConnection _client = null!;
    private string _bucket = RedisCluster.Default;

    public static TheoryData<string> Buckets => [RedisCluster.Default, RedisCluster.Strong];

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Buckets))]
    public void A_collection_above_the_limit_of_a_write_is_renamed_in_every_way(string bucket) => Run(bucket, async () =>
    {
        await Fill("{t}a", AboveWriteLimit);

        await _client.Expect("RENAME {t}a {t}b", "+OK");
        await _client.Expect("EVAL return(redis.call('RENAME',KEYS[1],KEYS[2])) 2 {t}b {t}c", "+OK");
        _client.Send("MULTI", "HDEL {t}c f0", "RENAME {t}c {t}d", "HSET {t}d last 1", "SET elsewhere 1", "EXEC");
        Assert.Equal("*[:1 +OK :1 +OK]", $"{(await _client.Receive(6))[^1]}");
        Assert.StartsWith("-ERR", $"{await _client.Ask("COPY {t}d {t}e")}", StringComparison.Ordinal);
        await _client.Expect("RENAME {t}d far", "+OK");

        await _client.Expect("HLEN far", $":{AboveWriteLimit}");
        await _client.Expect("HMGET far f0 last", "*[_ $1]");
        await _client.Expect("DBSIZE", ":2");
        await AssertNoPageIsLeft();
    });

    /// <summary>Listings and exports would leave the collection out.</summary>
    [Theory]
    [MemberData(nameof(Buckets))]
    public void A_collection_is_not_renamed_to_a_name_that_is_reserved_for_copies(string bucket) => Run(bucket, async () =>
    {
        await Fill("from", InPieces);

        var reply = await _client.Ask("RENAME from \u00ff\u00fe\u00fdkv.rename.mine");

        Assert.Contains("reserved", $"{reply}", StringComparison.Ordinal);
        await _client.Expect("HLEN from", $":{InPieces}");
    });

    [Theory]
    [MemberData(nameof(Buckets))]
    public void Other_clients_see_one_of_the_two_keys_while_a_collection_is_copied(string bucket) => Run(bucket, async () =>
    {
        await Fill("from", InPieces);
        await _client.Expect("EXPIRE from 5000", ":1");
        await _client.Expect("HEXPIRE from 4000 FIELDS 1 f39", "*[:1]");
        await _client.Expect("CONFIG SET notify-keyspace-events EA", "+OK");
        var listener = await _cluster.Connect(2);
        await listener.Ask("PSUBSCRIBE __keyevent*");
        var other = await _cluster.Connect(1, bucket);

        var renaming = _client.Ask("RENAME from to");
        while (!renaming.IsCompleted)
        {
            await other.Expect("EXISTS from to", ":1");
            Assert.Empty((await other.Ask("KEYS *")).Texts.Except(["from", "to"]));
        }

        Assert.Equal("+OK", $"{await renaming}");
        await _client.Expect("HLEN to", $":{InPieces}");
        Assert.Matches(@"^:(49\d\d|5000)$", $"{await _client.Ask("TTL to")}");
        Assert.Matches(@"^\*\[:(39\d\d|4000) :-1\]$", $"{await _client.Ask("HTTL to FIELDS 2 f39 f0")}");
        await _client.Expect("DEL to", ":1");
        var events = (await listener.Receive(3)).Select(message => $"{message.Texts[2].Split(':')[1]} {message.Texts[3]}");
        Assert.Equal(["del to", "rename_from from", "rename_to to"], events.Order(StringComparer.Ordinal));
    });

    [Theory]
    [MemberData(nameof(Buckets))]
    public void A_source_that_is_written_all_the_time_is_renamed_without_losing_a_write(string bucket) => Run(bucket, async () =>
    {
        await Fill("from", InPieces);
        var writer = await _cluster.Connect(1, bucket);
        var written = 0;

        var renaming = _client.Ask("RENAME from to");
        while (!renaming.IsCompleted) await writer.Expect($"HSET from w{written++} 1", ":1");

        Assert.Equal("+OK", $"{await renaming}");
        var fields = (await _client.Ask("HKEYS to")).Texts.Concat((await _client.Ask("HKEYS from")).Texts).ToList();
        Assert.Equal((InPieces + written, InPieces + written), (fields.Count, fields.Distinct().Count()));
        await AssertNoPageIsLeft();
    });

    [Theory]
    [MemberData(nameof(Buckets))]
    public void A_hash_whose_first_pieces_have_expired_is_renamed(string bucket) => Run(bucket, async () =>
    {
        await Fill("from", InPieces + 20);
        var first = Enumerable.Range(0, InPieces + 20).Select(field => $"f{field}").Order(StringComparer.Ordinal).Take(12);
        await _client.Ask($"HPEXPIRE from 100 FIELDS 12 {string.Join(' ', first)}");
        await _world.Delay(TimeSpan.FromSeconds(1));

        await _client.Expect("RENAME from to", "+OK");

        await _client.Expect("HLEN to", $":{InPieces + 8}");
    });

    [Fact]
    public void The_copy_does_not_count_toward_a_size_limit() => Run(RedisCluster.Default, async () =>
    {
        _cluster.Nodes.Listener(1)!.MaySetMaxMemory = true;
        var other = await _cluster.Connect(1);
        await other.Expect("CONFIG SET maxmemory 1500k maxmemory-policy allkeys-lru", "+OK");
        await Fill("from", InPieces);
        _client.Send("RENAME from to");
        while (StagedStates().All(state => state.Cells.Bytes < 600_000)) await _world.Delay(TimeSpan.FromMilliseconds(1));

        _cluster.Nodes.Crash(0, CrashKind.Reset);
        await _world.Delay(TimeSpan.FromSeconds(20));

        await other.Expect("HLEN from", $":{InPieces}");
        Assert.Contains("used_memory:120", (await other.Ask("INFO memory")).Text, StringComparison.Ordinal);
    });

    [Fact]
    public void Renamenx_leaves_both_keys_if_the_destination_appears_meanwhile() => Run(RedisCluster.Default, async () =>
    {
        await Fill("from", InPieces);
        var other = await _cluster.Connect(1);

        var renaming = _client.Ask("RENAMENX from to");
        await UntilStaging();
        await other.Expect("SET to taken", "+OK");

        Assert.Equal(":0", $"{await renaming}");
        await _client.Expect("HLEN from", $":{InPieces}");
        await _client.Expect("GET to", "$taken");
        await AssertNoPageIsLeft();
    });

    [Fact]
    public void The_copy_of_a_node_that_has_failed_is_not_counted_and_expires() => Run(RedisCluster.Default, async () =>
    {
        await Fill("from", InPieces);
        var other = await _cluster.Connect(1);
        _client.Send("RENAME from to");
        await UntilStaging();

        _cluster.Nodes.Crash(0, CrashKind.Reset);
        await _world.Delay(TimeSpan.FromSeconds(10));

        await other.Expect("DBSIZE", ":1");
        await other.Expect("KEYS *", "*[$from]");
        Assert.NotEqual(0, StagedStates().Single().Siblings[0].ExpiresAt);
    });

    public void Dispose() => _world.Dispose();

    private void Run(string bucket, Func<Task> test)
    {
        _bucket = bucket;
        _cluster = new RedisCluster(_world, nodes: 3);
        _world.Run(async () =>
        {
            await _cluster.Start();
            _client = await _cluster.Connect(0, bucket);
            await test();
        });
    }

    private async Task Fill(string key, int fields)
    {
        foreach (var some in Enumerable.Range(0, fields).Chunk(20))
            await _client.Expect($"HSET {key} {string.Join(' ', some.Select(field => $"f{field} {Value}"))}", $":{some.Length}");
    }

    private async Task UntilStaging()
    {
        while (!StagedStates().Any()) await _world.Delay(TimeSpan.FromMilliseconds(1));
    }

    private IEnumerable<SiblingSet> StagedStates()
    {
        foreach (var (key, value) in StoredObjects.Records(_cluster.Nodes.Node(1)!))
        {
            var isStaged = DataKeys.TryReadState(key, out _, out var name) && StagingKeys.Contains(name.Key.Span);
            if (isStaged && SiblingSetCodec.TryRead(value, out var state)) yield return state;
        }
    }

    private async Task AssertNoPageIsLeft()
    {
        await _world.Delay(TimeSpan.FromSeconds(2));
        Assert.Empty(StoredObjects.Look(_cluster.Nodes, bucket => bucket.Value == _bucket));
        Assert.DoesNotContain(StagedStates(), state => !state.Cells.IsEmpty);
        Assert.DoesNotContain(
            LogGarbage.In(_cluster.Nodes.Node(1)!, time: 0), garbage => garbage.Contains("page", StringComparison.Ordinal));
    }
}
