using System.Text.RegularExpressions;
using KvStore.TestSupport.InProcess;
using KvStore.TestSupport.Redis;

namespace KvStore.EndToEnd;

/// <summary>Tests kv diff, and kv import from a real Redis server.</summary>
[Trait("Part", "operations")]
public sealed partial class MigrationSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task The_commands_of_the_guide_move_a_server_and_move_it_back()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        await source.AskAll([["SET", "stock:1", "5"], ["RPUSH", "jobs", "a"]]);
        var guide = await File.ReadAllTextAsync(Path.Combine(Programs.Root, "docs", "operations", "migrate-from-redis.md"));
        var state = $"XDG_STATE_HOME={Path.Combine(Cluster.Folder, "state")}";
        List<ChildProcess> followers = [];

        foreach (Match shown in GuideCommand().Matches(guide))
        {
            var line = shown.Groups[1].Value.Replace("old:6379", $"127.0.0.1:{redis.Port}", StringComparison.Ordinal);
            string[] command = ["env", state, .. Cluster.Command, .. line.Split(' '), "--data", Cluster.Folder];
            if (line.Contains("--follow", StringComparison.Ordinal)) await Follow(command);
            else (await Programs.Run(command[0], command[1..])).EnsureSuccess(line);
        }

        foreach (var follower in followers)
        {
            using (follower) Assert.Equal(0, await follower.Exited());
        }
        Assert.Equal("a", await Cluster.Redis(2, "LPOP", "jobs"));
        Assert.Equal("7", (await source.Ask("GET", "stock:1")).Text);

        async Task Follow(string[] command)
        {
            var follower = new ChildProcess(command, Path.Combine(Cluster.Folder, $"follower{followers.Count}.log"));
            followers.Add(follower);
            var isImport = command.Contains("import");
            var ready = isImport ? "copied:" : "caught up:";
            await follower.Until(() => Task.FromResult(follower.Log.Contains(ready, StringComparison.Ordinal)), ready);
            await (isImport ? (Task)source.Ask("INCR", "stock:1") : Cluster.Redis(1, "INCR", "stock:1"));
        }
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public async Task Generated_commands_of_every_type_are_followed_without_a_second_snapshot(string policy)
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        (await Cluster.Kv("bucket", "create", policy, "--policy", policy)).EnsureSuccess("kv bucket create");
        using var migration = new Migration(Cluster, $"redis://127.0.0.1:{redis.Port}/0", "--into", policy);
        var random = new Random(112);
        GeneratedTypeCommands[] types = [new(random, "small"), new(random, "large")];
        GeneratedStreamCommands[] streams = [new(random, "few", isLarge: false), new(random, "many", isLarge: true)];
        var arrays = new GeneratedArrayCommands(random, "arrays");
        Func<string[]>[] generators = [types[0].Next, types[1].Next, streams[0].Next, streams[1].Next, arrays.Next];
        migration.StartFollowing();
        await migration.UntilLogged("copied:");

        for (var round = 0; round < TestLength.Of(20, 200); round++)
        {
            await source.AskAll([.. types[0].Fill(isLarge: false), .. types[1].Fill(isLarge: true), arrays.Fill(100)]);
            await source.AskAll([.. streams.SelectMany(stream => stream.Fill())]);
            for (var step = 0; step < 500; step++) await source.Ask(generators[step % generators.Length]());
        }

        await migration.FinishAndCompare();
        (await Cluster.Kv("bucket", "drop", policy, "--yes")).EnsureSuccess("kv bucket drop");
        var statistics = await source.Ask("INFO", "stats");
        Assert.True(statistics.Text!.Contains("sync_full:1\r", StringComparison.Ordinal), migration.Follower.Log);
    }

    [Fact]
    public async Task A_diff_names_each_kind_of_difference_and_a_repair_removes_it()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var target = await RespClient.Connect(Cluster.RespPort(1));
        using var migration = new Migration(Cluster, redis);
        (string[] Redis, string[] KvStore, string Finding)[] cases =
        [
            (["SET", "a", "1"], ["SET", "b", "1"], "'a' in default: only in Redis"),
            (["PING"], ["PING"], "'b' in default: only in KvStore"),
            (["SET", "c", "1"], ["SET", "c", "2"], "'c' in default: the values differ"),
            (["SADD", "d", "1"], ["SET", "d", "1"], "'d' in default: the type is set in Redis, and string in KvStore"),
            (["RPUSH", "e", "1", "2"], ["RPUSH", "e", "2", "1"], "'e' in default: the members differ"),
            (["SET", "f", "1", "PXAT", "9000000000000"], ["SET", "f", "1"], "'f' in default: PEXPIRETIME 9000000000000 in Redis"),
            (["HSETEX", "g", "EX", "9999", "FIELDS", "1", "f", "1"], ["HSET", "g", "f", "1"], "'g' in default: the fields or"),
            (["XADD", "h", "1-1", "f", "1"], ["XADD", "h", "1-2", "f", "1"], "'h' in default: the entries or"),
        ];
        await source.AskAll([.. cases.Select(one => one.Redis), ["ZADD", "equal", "1", "a", "2", "b"]]);
        await target.AskAll([.. cases.Select(one => one.KvStore), ["ZADD", "equal", "2", "b", "1", "a"]]);

        var compared = await migration.Diff();

        Assert.Equal(1, compared.ExitCode);
        Assert.All(cases, one => Assert.Contains($"differs: {one.Finding}", compared.Output, StringComparison.Ordinal));
        Assert.EndsWith("8 different", compared.Output, StringComparison.Ordinal);
        Assert.EndsWith("8 repaired", (await migration.Diff("--repair")).EnsureSuccess("a repair"), StringComparison.Ordinal);
        Assert.EndsWith("no differences", (await migration.Diff()).EnsureSuccess("kv diff"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repair_completes_a_collection_that_an_interrupted_repair_has_left()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var target = await RespClient.Connect(Cluster.RespPort(1));
        using var migration = new Migration(Cluster, redis);
        await source.Ask("EVAL", "for i = 1, 500000 do redis.call('RPUSH', 'list', i) end", "0");
        string[] repair = [.. Cluster.Command, "diff", $"redis://{redis.Endpoint}", "--repair", "--data", Cluster.Folder];
        using (var killed = new ChildProcess(repair, onLine: _ => { }))
        {
            while ((await target.Ask("LLEN", "list")).Error != "TRYAGAIN") Assert.False(killed.HasExited);
        }

        Assert.Contains("not completely written", (await migration.Diff()).Output, StringComparison.Ordinal);
        (await migration.Diff("--repair")).EnsureSuccess("a repair");

        Assert.Equal("500000", await Cluster.Redis(1, "LLEN", "list"));
    }

    [Fact]
    public async Task A_repair_from_an_empty_server_needs_a_confirmation()
    {
        using var redis = await Migration.StartRedis();
        using var migration = new Migration(Cluster, redis);
        await Cluster.Redis(1, "SET", "only", "here");

        Assert.Equal(1, (await migration.Diff("--repair")).ExitCode);
        Assert.Equal("here", await Cluster.Redis(1, "GET", "only"));
        Assert.Equal(0, (await migration.Diff("--repair", "--accept-risk")).ExitCode);
        Assert.Equal("0", await Cluster.Redis(1, "EXISTS", "only"));
    }

    [Fact]
    public async Task An_import_is_not_finished_while_clients_write_and_is_not_resumed_afterwards()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var migration = new Migration(Cluster, redis);
        migration.StartFollowing();
        await migration.UntilLogged("copied:");

        var early = migration.Run("--finish");
        while (!early.IsCompleted) await source.Ask("INCR", "n");
        Assert.True(await early is { ExitCode: 4 } refused && refused.Errors.Contains("INCR", StringComparison.Ordinal));

        await migration.FinishAndCompare();
        Assert.Equal(0, await migration.Follower.Exited());
        await Cluster.Redis(1, "SET", "n", "newer");
        Assert.Equal(1, (await migration.Run("--follow")).ExitCode);
        Assert.Equal("newer", await Cluster.Redis(1, "GET", "n"));
    }

    [Fact]
    public async Task A_finish_for_another_server_or_without_a_waiting_process_does_not_end_the_import()
    {
        using var redis = await Migration.StartRedis();
        using var other = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var migration = new Migration(Cluster, redis);
        migration.StartFollowing();
        await migration.UntilLogged("copied:");

        var mistaken = await Cluster.Kv("import", $"redis://{other.Endpoint}", "--work", migration.Work, "--finish");
        Assert.True(mistaken.ExitCode == 4 && mistaken.Errors.Contains("and not", StringComparison.Ordinal), $"{mistaken}");
        migration.Follower.Signal(Posix.SigStop);
        string[] finish = [.. Cluster.Command, .. migration.Arguments, "--finish", "--data", Cluster.Folder];
        using (var killed = new ChildProcess(finish, onLine: _ => { }))
        {
            var request = Path.Combine(migration.Work, "kvstore-import", "finish", "request");
            await killed.Until(() => Task.FromResult(File.Exists(request)), "kv asks for the finish");
        }
        migration.Follower.Signal(Posix.SigCont);
        await migration.UntilLogged("following:");
        await source.Ask("SET", "later", "1");

        await migration.FinishAndCompare();
    }

    [Fact]
    public async Task A_restarted_import_deletes_the_keys_that_Redis_has_deleted_meanwhile()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var migration = new Migration(Cluster, redis);
        await source.Ask("MSET", "a", "1", "b", "2");
        migration.StartFollowing();
        await migration.UntilLogged("copied:");
        migration.Follower.Dispose();
        await source.Ask("DEL", "a");
        await Cluster.Redis(1, "DEL", "b");

        (await migration.Run("--restart")).EnsureSuccess("kv import");

        (await migration.Diff()).EnsureSuccess("kv diff");
    }

    [Fact]
    public async Task An_error_does_not_repeat_the_password_in_a_mistyped_URL()
    {
        var ended = await Cluster.Kv("import", "redis:/:secret@old:6379");

        Assert.Contains("redis:/***@old", ended.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_collection_that_has_expired_in_the_cluster_is_sent_again_with_its_renewal()
    {
        using var redis = await Migration.StartRedis();
        using var source = await RespClient.Connect(redis.Port);
        using var migration = new Migration(Cluster, redis);
        await source.Ask(["RPUSH", "session", .. Enumerable.Range(0, 1000).Select(number => $"{number}")]);
        migration.StartFollowing();
        await migration.UntilLogged("copied:");

        Assert.Equal("1", await Cluster.Redis(1, "PEXPIREAT", "session", "1"));
        await source.Ask("EXPIRE", "session", "9999");

        await migration.FinishAndCompare();
    }

    [Theory]
    [InlineData("--ttl", "3600", "default time to live")]
    [InlineData("--when-full", "evict", "evicts keys")]
    public async Task A_bucket_that_would_lose_keys_is_refused(string option, string value, string reason)
    {
        using var redis = await Migration.StartRedis();
        using var migration = new Migration(Cluster, redis, "--map", "cache:*=lossy");
        (await Cluster.Kv("bucket", "create", "lossy", "--max-bytes", "1GiB", option, value)).EnsureSuccess("kv bucket create");

        var ended = await migration.Run("--follow");

        (await Cluster.Kv("bucket", "drop", "lossy", "--yes")).EnsureSuccess("kv bucket drop");
        Assert.True(ended.ExitCode == 1 && ended.Errors.Contains(reason, StringComparison.Ordinal), $"{ended}");
    }

    [Fact]
    public async Task A_server_with_TLS_and_a_password_is_copied_and_the_password_is_not_shown()
    {
        var folder = Path.Combine(Cluster.Folder, "redis-tls");
        Directory.CreateDirectory(folder);
        var certificate = Path.Combine(folder, "redis.pem");
        var key = Path.Combine(folder, "redis.key");
        string[] request = ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost"];
        (await Programs.Run("openssl", [.. request, "-out", certificate, "-keyout", key])).EnsureSuccess("openssl");
        var port = FreePorts.Next();
        using var redis = await Migration.StartRedis(
            "--tls-port", $"{port}", "--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file", certificate);
        using var source = await RespClient.Connect(redis.Port);
        await source.AskAll([["SET", "fruit", "apple"], ["ACL", "SETUSER", "mover", "on", ">right", "~*", "+@all"]]);
        string[] client = ["--redis-cert", certificate, "--redis-key", key];
        using var wrong = new Migration(
            Cluster, $"rediss://mover:guess@localhost:{port}", [.. client, "--redis-cacert", certificate]);
        using var untrusting = new Migration(Cluster, $"rediss://mover:right@localhost:{port}", client);

        var refused = await wrong.Run();
        Assert.True(refused.ExitCode == 1 && refused.Errors.Contains("WRONGPASS", StringComparison.Ordinal), $"{refused}");
        Assert.DoesNotContain("guess", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("TLS with localhost", (await untrusting.Run()).Errors, StringComparison.Ordinal);
        (await untrusting.Run("--redis-cacert", certificate)).EnsureSuccess("kv import");
        Assert.Equal("apple", await Cluster.Redis(1, "GET", "fruit"));
    }

    [GeneratedRegex(@"^\$ kv (.*)$", RegexOptions.Multiline)]
    private static partial Regex GuideCommand();
}
