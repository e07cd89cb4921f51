using KvStore.TestSupport.Redis;

namespace KvStore.EndToEnd;

/// <summary>An import from a server applies each command once, whichever process fails meanwhile.</summary>
[Trait("Part", "faults")]
public sealed class MigrationFaultsSpec : IAsyncLifetime
{
    private const int Tags = 20;

    private readonly Random _random = new(112);
    private RealCluster _cluster = null!;

    public async Task InitializeAsync() =>
        _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(MigrationFaultsSpec)));

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_sides_are_equal_after_kv_was_killed_again_and_again()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var migration = new Migration(_cluster, redis);

        for (var kill = 0; kill < TestLength.Of(10, 100); kill++)
        {
            migration.StartFollowing();
            var before = await _cluster.Redis(1, "GET", "{0}count");
            await WriteUntil(source, async () => await _cluster.Redis(1, "GET", "{0}count") != before);
            for (var left = _random.Next(20); left > 0; left--) await source.AskAll(Writes());
        }
        migration.Follower.Dispose();

        await migration.FinishAndCompare();
    }

    [Fact]
    public async Task The_import_outlasts_an_outage_of_the_cluster_and_a_lost_backlog()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var migration = new Migration(_cluster, redis);
        await source.AskAll([.. Writes(), ["SET", "deleted", "in the gap"]]);
        migration.StartFollowing();
        await migration.UntilLogged("copied:");

        for (var node = 1; node <= 3; node++) await _cluster.Kill(node);
        await WriteUntil(
            source, () => Task.FromResult(migration.Follower.Log.Contains("keeps trying", StringComparison.Ordinal)));
        Assert.Contains("connected_slaves:1", (await source.Ask("INFO", "replication")).Text, StringComparison.Ordinal);
        await _cluster.Up();

        // The server overwrites its backlog before kv can connect again.
        string[][] gap = [["SET", "padding", new string('x', 1 << 20)], ["DEL", "deleted", "padding"], .. Writes()];
        await source.Ask("CONFIG", "SET", "repl-backlog-size", "16kb");
        await source.AskAll([["MULTI"], ["CLIENT", "KILL", "TYPE", "replica"], .. gap, .. gap, ["EXEC"]]);

        await migration.FinishAndCompare();
        Assert.Contains("sync_full:2", (await source.Ask("INFO", "stats")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_is_followed_through_a_failover_and_both_kinds_of_resharding()
    {
        using var redis = await RealRedisCluster.Start();
        var first = redis.Nodes[0];
        var second = redis.Nodes[1];
        var promoted = redis.Nodes[3];
        using var migration = new Migration(_cluster, first);
        migration.StartFollowing();
        await WriteToCluster();
        await migration.UntilLogged("copied:");

        await WhileWriting(RealRedisCluster.Manage(
            "reshard", $"{first.Endpoint}", "--cluster-from", await IdOf(first), "--cluster-to", await IdOf(second),
            "--cluster-slots", "2000"));
        await RealRedisCluster.Ask(first, "CLUSTER", "MIGRATION", "IMPORT", "12000", "16383");
        await WhileWriting(RealRedisCluster.UntilShows(first, "completed", "CLUSTER", "MIGRATION", "STATUS", "ALL"));
        await RealRedisCluster.Ask(promoted, "CLUSTER", "FAILOVER");
        await WhileWriting(RealRedisCluster.UntilShows(promoted, "role:master", "INFO"));

        await migration.FinishAndCompare();
        Assert.DoesNotContain("new snapshot", migration.Follower.Log, StringComparison.Ordinal);
        Assert.Equal($"{3 * Tags}", await _cluster.Redis(1, "DBSIZE"));

        static Task<string> IdOf(RedisServer node) => RealRedisCluster.Ask(node, "CLUSTER", "MYID");

        Task WriteToCluster() => Programs.Run(
            "redis-cli", ["-c", "-p", $"{first.Port}"], string.Join('\n', Writes().Select(words => string.Join(' ', words))));

        async Task WhileWriting(Task change)
        {
            while (!change.IsCompleted) await WriteToCluster();
            await change;
            await WriteToCluster();
        }
    }

    private Task WriteUntil(RespClient source, Func<Task<bool>> holds) => Waiting.Until(
        async () =>
        {
            await source.AskAll(Writes());
            return await holds();
        },
        "the import makes progress", everyMilliseconds: 10);

    private string[][] Writes() =>
    [
        .. Enumerable.Range(0, Tags).SelectMany(tag => new string[][]
        {
            ["INCR", $"{{{tag}}}count"],
            ["LPUSH", $"{{{tag}}}list", $"{_random.Next()}", $"{_random.Next()}"], ["RPOP", $"{{{tag}}}list"],
            ["XADD", $"{{{tag}}}stream", "MAXLEN", "500", "*", "n", $"{_random.Next()}"],
        }),
    ];
}
