namespace KvStore.EndToEnd;

/// <summary>
/// Tests numbered databases and the largest string on three real nodes, as an operator uses them. The long run also saves and
/// restores them.
/// </summary>
[Trait("Part", "programs")]
public sealed class DatabasesSpec : IAsyncLifetime
{
    private static readonly string Largest = new('v', 8 << 20);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-databases-").FullName;
    private NodeGroup _group = null!;

    public async Task InitializeAsync() => _group = await NodeGroup.Up(
        nodes: 3, TestPorts.OffsetOf(nameof(DatabasesSpec)),
        "kv-store { cluster.partitions = 64, limits.value-bytes = 8 MiB, timeouts.request = 30s }");

    public async Task DisposeAsync()
    {
        await _group.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Databases_are_buckets_that_lose_no_keys_when_their_settings_change()
    {
        Assert.Equal("+OK", await Ask(1, 3, "SET", "k", "three"));
        Assert.Equal("1.1", (await _group[1].Api.Get("buckets")).GetProperty("epoch").GetString());
        Assert.Contains(
            "'db3' is database 3. It has keys", await Kv(1, "bucket", "create", "db3", "--policy", "strong"),
            StringComparison.Ordinal);
        await _group[1].Api.Put("buckets/db4?policy=strong");
        await TakesLargest(database: 3);
        // A database is listed only if its keys are counted within two seconds.
        List<string> listed = [];
        await Waiting.Until(async () => (listed = [.. await Buckets()]).Count > 2, "database 3 is listed");
        Assert.Equal(["db4 tag", "default tag", "db3 tag"], listed);
        if (TestLength.IsLong) await AreSavedAndRestored();

        await _group[1].Api.Post("buckets/default/empty?placement=together");
        await RingChanges.UntilAllHaveOneRing(_group.HttpApis);
        Assert.Equal(["db3 tag", "db4 tag", "default together"], (await Buckets()).Take(3));
        Assert.Equal("$three", await Ask(2, 3, "GET", "k"));
        Assert.Equal(":1", await Ask(2, 5, "MSETNX", "a", "1", "b", "2"));
    }

    private async Task AreSavedAndRestored()
    {
        await TakesLargest(database: 4);
        var backup = Path.Combine(_folder, "backup");
        Assert.Matches(@"db3\s+2\s", await Kv(0, "backup", backup));
        Assert.Contains(
            "3 keys with 3 values from 3 buckets", await Kv(0, "export", Path.Combine(_folder, "all.jsonl")),
            StringComparison.Ordinal);
        await Ask(1, 4, "FLUSHDB");
        Assert.Contains("the cluster has keys, in bucket 'db3'", await Kv(1, "restore", backup), StringComparison.Ordinal);

        await _group[3].Stop();
        Assert.Equal("+OK", await Ask(1, 0, "FLUSHALL"));
        await _group.Restart(3);
        await _group.UntilConnected();
        Assert.Equal(":0", await Ask(3, 3, "DBSIZE"));
        Assert.Contains("3 restored", await Kv(0, "restore", backup), StringComparison.Ordinal);
    }

    private async Task TakesLargest(int database)
    {
        Assert.Equal(":1", await Ask(1, database, "INCR", "large"));
        Assert.Equal("+OK", await Ask(1, database, "SET", "large", Largest));
        const string refused =
            "-ERR the value has 8388609 bytes, and the limit is 8388608 (kv-store.limits.value-bytes); nothing was changed";
        Assert.Equal(refused, await Ask(2, database, "SET", "large", Largest + "v"));
        Assert.Equal(
            $"-ERR string exceeds maximum allowed size (proto-max-bulk-len): {refused[5..]}",
            await Ask(2, database, "APPEND", "large", "v"));
        Assert.True($"${Largest}" == await Ask(3, database, "GET", "large"));
    }

    private async Task<IEnumerable<string>> Buckets() =>
        (await _group[1].Api.Get("buckets")).GetProperty("buckets").EnumerateArray()
            .Select(bucket => $"{bucket.GetProperty("name")} {bucket.GetProperty("placement")}");

    private async Task<string> Ask(int node, int database, params string[] command)
    {
        using var redis = await RespClient.Connect(_group[node].Ports.Resp);
        return $"{(await redis.AskAll([["SELECT", $"{database}"], command]))[1]}";
    }

    private async Task<string> Kv(int exitCode, params string[] arguments)
    {
        var ended = await Programs.Kv([.. arguments, "--node", $"127.0.0.1:{_group[1].Ports.Http}"]);
        Assert.True(ended.ExitCode == exitCode, ended.Output + ended.Errors);
        return ended.Output + ended.Errors;
    }
}
