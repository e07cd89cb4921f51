using System.Collections.Concurrent;
using KvStore.TestSupport.InProcess;
using KvStore.TestSupport.Redis;

namespace KvStore.EndToEnd;

/// <summary>Tests kv export to a real Redis server.</summary>
[Trait("Part", "operations")]
public sealed class MigrationBackSpec(ThreeNodes nodes) : SharedClusterSpec(nodes), IAsyncLifetime
{
    private const string Bucket = "exported";

    async Task IAsyncLifetime.DisposeAsync()
    {
        await Cluster.Kv("bucket", "drop", Bucket, "--yes");
        (await Cluster.Kv("bucket", "change", "default", "--changes", "0")).EnsureSuccess("kv bucket change");
    }

    [Fact]
    public async Task A_BullMQ_application_moves_there_and_back_and_runs_each_job_once()
    {
        using var redis = await Migration.StartRedis();
        using var there = new Migration(Cluster, redis);
        using var back = new Migration(Cluster, redis) { Verb = "export" };
        var lines = new ConcurrentQueue<string>();

        await Work(redis.Port, ["first"], async () =>
        {
            there.StartFollowing();
            await there.UntilLogged("copied:");
        });
        await there.FinishAndCompare();
        (await Cluster.Kv("bucket", "change", "default", "--changes", "1h")).EnsureSuccess("kv bucket change");
        back.StartFollowing("--from", "now");
        await back.UntilLogged("caught up:");
        await Work(Cluster.RespPort(1), ["second"], static () => Task.CompletedTask);
        await back.FinishAndCompare();
        Assert.NotEmpty(Jobs("added").Except(Jobs("ran")));
        await Work(redis.Port, ["third", "drain"], static () => Task.CompletedTask);

        Assert.Equal(Jobs("added"), Jobs("ran"));
        Assert.Empty(Jobs("error"));

        List<string> Jobs(string word) =>
            [.. lines.Select(line => line.Split(' ', 2)).Where(words => words[0] == word).Select(words => words[1]).Order()];

        async Task Work(int port, string[] arguments, Func<Task> meanwhile)
        {
            using var application =
                new ChildProcess(["node", Programs.NodeScript("move-bullmq.mjs"), $"{port}", .. arguments], lines.Enqueue);
            await meanwhile();
            var before = Jobs("ran").Count;
            await application.Until(() => Task.FromResult(Jobs("ran").Count > before + 100), "jobs run");
            Assert.Equal(0, await application.Close());
        }
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task Generated_commands_of_every_type_reach_Redis_although_kv_is_killed(string policy)
    {
        using var redis = await Migration.StartRedis();
        using var client = await CreateBucket(policy);
        using var export = Export(redis);
        var random = new Random(112);
        GeneratedTypeCommands[] types = [new(random, "small"), new(random, "large")];
        GeneratedStreamCommands[] streams = [new(random, "few", isLarge: false), new(random, "many", isLarge: true)];
        var arrays = new GeneratedArrayCommands(random, "arrays");
        Func<string[]>[] generators = [types[0].Next, types[1].Next, streams[0].Next, streams[1].Next, arrays.Next];

        for (var round = 0; round < TestLength.Of(4, 100); round++)
        {
            export.StartFollowing("--overwrite");
            await client.AskAll([.. types[0].Fill(isLarge: false), .. types[1].Fill(isLarge: true), arrays.Fill(100)]);
            await client.AskAll([.. streams.SelectMany(stream => stream.Fill())]);
            await export.UntilLogged("caught up:");
            for (var step = 0; step < 300; step++) await client.Ask(generators[step % generators.Length]());
        }

        await export.FinishAndCompare();
    }

    [Fact]
    public async Task A_server_with_keys_is_changed_only_on_request()
    {
        using var redis = await Migration.StartRedis();
        using var server = await RespClient.Connect(redis.Port);
        using var client = await CreateBucket();
        using var export = Export(redis);
        await server.AskAll([["SET", "both", "earlier"], ["SET", "surplus", "1"], ["SET", new string('k', 100_000), "too long"]]);

        Assert.Contains("--overwrite", (await export.Run()).Errors, StringComparison.Ordinal);
        Assert.Contains("--accept-risk", (await export.Run("--overwrite")).Errors, StringComparison.Ordinal);
        await client.Ask("SET", "both", "later");
        (await export.Run()).EnsureSuccess("kv export");

        Assert.Equal("later", (await server.Ask("GET", "both")).Text);
        Assert.Equal("2", (await server.Ask("DBSIZE")).Text);
        Assert.Equal(1, (await export.Run("--follow")).ExitCode);
    }

    [Fact]
    public async Task An_export_is_not_finished_while_clients_write_and_no_import_runs_beside_it()
    {
        using var redis = await Migration.StartRedis();
        using var client = await CreateBucket();
        using var export = Export(redis);

        // The first increment of a key can take longer than the pause after which its writers count as stopped.
        await client.Ask("INCR", "n");
        export.StartFollowing();
        await export.UntilLogged("caught up:");

        var circle = await Cluster.Kv(["import", .. export.Arguments[1..], "--follow"]);
        var early = export.Run("--finish");
        while (!early.IsCompleted) await client.Ask("INCR", "n");

        Assert.Contains("kv export is still running", circle.Errors, StringComparison.Ordinal);
        var ended = await early;
        Assert.True(ended.ExitCode == 4 && ended.Errors.Contains("still write", StringComparison.Ordinal), $"{ended}");
        await export.FinishAndCompare();
    }

    [Fact]
    public async Task A_collection_that_has_expired_in_Redis_is_sent_again_with_its_renewal()
    {
        using var redis = await Migration.StartRedis();
        using var server = await RespClient.Connect(redis.Port);
        using var client = await CreateBucket();
        using var export = Export(redis);
        await client.Ask(["SADD", "session", .. Enumerable.Range(0, 9000).Select(number => $"{number}")]);
        export.StartFollowing();
        await export.UntilLogged("caught up:");

        await server.Ask("PEXPIREAT", "session", "1");
        await client.Ask("EXPIRE", "session", "9999");

        await export.FinishAndCompare();
    }

    [Fact]
    public async Task A_server_that_returns_without_its_data_gets_all_keys_again()
    {
        using var client = await CreateBucket();
        await client.Ask("SET", "earlier", "1");
        var port = FreePorts.Next();
        using var export = new Migration(Cluster, $"redis://127.0.0.1:{port}/0", "--into", Bucket) { Verb = "export" };
        using (await RedisServer.StartAt(port))
        {
            export.StartFollowing();
            await export.UntilLogged("caught up:");
        }

        await client.Ask("SET", "during", "2");
        await export.UntilLogged("keeps trying");
        using var restarted = await RedisServer.StartAt(port);

        await export.FinishAndCompare();
    }

    [Fact]
    public async Task A_Redis_cluster_is_written_through_a_resharding_and_a_failover()
    {
        using var redis = await RealRedisCluster.Start();
        using var client = await CreateBucket();
        using var export = Export(redis.Nodes[0]);
        var written = 0;
        export.StartFollowing();
        await export.UntilLogged("caught up:");

        await WhileWriting(RealRedisCluster.Manage(
            "reshard", $"{redis.Nodes[0].Endpoint}", "--cluster-from", await IdOf(0), "--cluster-to", await IdOf(1),
            "--cluster-slots", "1000"));
        await RealRedisCluster.Ask(redis.Nodes[3], "CLUSTER", "FAILOVER");
        await WhileWriting(RealRedisCluster.UntilShows(redis.Nodes[3], "role:master", "INFO"));

        await export.FinishAndCompare();

        Task<string> IdOf(int node) => RealRedisCluster.Ask(redis.Nodes[node], "CLUSTER", "MYID");

        async Task WhileWriting(Task change)
        {
            while (!change.IsCompleted)
                await client.AskAll([["RPUSH", $"list{++written % 500}", "x"], ["INCR", $"n{written % 500}"]]);
            await change;
        }
    }

    [Fact]
    public async Task A_key_that_Redis_refuses_is_named_and_skipped_only_on_request()
    {
        using var redis = await Migration.StartRedis("--rename-command", "HPEXPIREAT", "OTHER");
        using var server = await RespClient.Connect(redis.Port);
        using var client = await CreateBucket();
        using var export = Export(redis);
        await client.AskAll([["SET", "plain", "1"], ["HSETEX", "newer", "EX", "9999", "FIELDS", "1", "secret", "1"]]);

        var stopped = await export.Run();
        var skipping = await export.Run("--skip-refused");

        Assert.True(stopped.ExitCode == 4 && stopped.Errors.Contains("'newer'", StringComparison.Ordinal), $"{stopped}");
        Assert.DoesNotContain("secret", stopped.Errors, StringComparison.Ordinal);
        Assert.Contains("left out: 1 key", skipping.EnsureSuccess("kv export"), StringComparison.Ordinal);
        Assert.Equal("1", (await server.Ask("DBSIZE")).Text);
    }

    [Fact]
    public async Task A_change_of_a_large_collection_without_members_does_not_stop_the_export()
    {
        using var redis = await Migration.StartRedis();
        using var client = await CreateBucket();
        using var export = Export(redis);
        await client.AskAll([["SADD", "set", .. Enumerable.Range(0, 9000).Select(n => $"{n}")], ["EXPIRE", "set", "9999"]]);
        export.StartFollowing();
        await export.UntilLogged("caught up:");

        await client.Ask("PERSIST", "set");

        await export.FinishAndCompare();
    }

    [Fact]
    public async Task The_cluster_is_not_exported_to_itself()
    {
        using var client = await CreateBucket();
        using var export = new Migration(Cluster, $"redis://127.0.0.1:{Cluster.RespPort(2)}/0", "--into", Bucket)
        {
            Verb = "export",
        };

        var ended = await export.Run("--overwrite");

        Assert.True(ended.ExitCode == 1 && ended.Errors.Contains("same cluster", StringComparison.Ordinal), $"{ended}");
    }

    [Fact]
    public async Task Overwriting_copies_the_keys_that_an_earlier_run_has_skipped()
    {
        using var redis = await Migration.StartRedis();
        using var client = await CreateBucket();
        using var export = Export(redis);
        await client.Ask("SET", "early", "1");
        export.StartFollowing("--from", "now");
        await export.UntilLogged("caught up:");

        export.StartFollowing("--overwrite");
        await export.UntilLogged("caught up:");

        await export.FinishAndCompare();
    }

    [Fact]
    public async Task An_export_is_not_finished_if_Redis_has_evicted_keys()
    {
        using var redis = await Migration.StartRedis("--maxmemory", "3mb", "--maxmemory-policy", "allkeys-lru");
        using var client = await CreateBucket();
        using var export = Export(redis);
        await client.AskAll([.. Enumerable.Range(0, 500).Select(n => (string[])["SET", $"{n}", new string('v', 10_000)])]);

        var ended = await export.Run();

        Assert.True(ended.ExitCode == 4 && ended.Errors.Contains("evicted", StringComparison.Ordinal), $"{ended}");
        (await export.Run("--skip-refused")).EnsureSuccess("kv export");
    }

    [Fact]
    public async Task A_server_that_was_a_replica_meanwhile_gets_all_keys_again()
    {
        using var redis = await Migration.StartRedis();
        using var other = await Migration.StartRedis();
        using var server = await RespClient.Connect(redis.Port);
        using var client = await CreateBucket();
        using var export = Export(redis);
        await client.Ask("SET", "lost", "1");
        export.StartFollowing();
        await export.UntilLogged("caught up:");

        await server.Ask("REPLICAOF", "127.0.0.1", $"{other.Port}");
        await RealRedisCluster.UntilShows(redis, "master_link_status:up", "INFO");
        await server.Ask("REPLICAOF", "NO", "ONE");

        await export.FinishAndCompare();
    }

    private Migration Export(RedisServer redis) =>
        new(Cluster, $"redis://127.0.0.1:{redis.Port}/0", "--into", Bucket) { Verb = "export" };

    /// <summary>Returns a client of the new bucket.</summary>
    private async Task<RespClient> CreateBucket(string policy = "siblings")
    {
        (await Cluster.Kv("bucket", "create", Bucket, "--policy", policy, "--changes", "1h")).EnsureSuccess("kv bucket create");
        var client = await RespClient.Connect(Cluster.RespPort(1));
        await client.Ask("KV.USE", Bucket);
        return client;
    }
}
