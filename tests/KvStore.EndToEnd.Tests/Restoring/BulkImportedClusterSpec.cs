namespace KvStore.EndToEnd.Restoring;

/// <summary>Starts real nodes from a bulk import. There are four, so that each has other partitions.</summary>
[Trait("Part", "operations")]
public sealed class BulkImportedClusterSpec
{
    /// <summary>Enough for a name index, because they share a partition.</summary>
    private const int TaggedKeys = 70_000;

    private const int SpreadKeys = 5_000;

    private static readonly int Ports = TestPorts.OffsetOf(nameof(BulkImportedClusterSpec));

    [Fact]
    public async Task The_keys_are_served_counted_listed_and_changed_and_survive_the_loss_of_a_node()
    {
        await using var empty = await RealCluster.Up(4, Ports);
        var folder = Path.Combine(empty.Folder, "filled");
        var file = Path.Combine(empty.Folder, "keys.jsonl");
        await File.WriteAllLinesAsync(file, Rows());
        await empty.Redis(1, "FLUSHALL");
        (await empty.Kv("backup", folder)).EnsureSuccess("kv backup");
        await empty.Down();
        await using var cluster = new RealCluster(4, Ports);

        (await Programs.Kv("import", file, "--into-backup", folder)).EnsureSuccess("kv import");
        (await cluster.Kv("up", "--restore", folder, "--port-offset", $"{Ports}", "--detach")).EnsureSuccess("kv up");

        Assert.Equal($"{TaggedKeys + SpreadKeys + 2}", await cluster.Redis(1, "DBSIZE"));
        Assert.Equal(TaggedKeys, (await cluster.Redis(2, "KEYS", "{tag}*")).Split('\n').Distinct().Count());
        Assert.Equal("4999", await cluster.Redis(3, "GET", "key:4999"));
        Assert.Matches("^[1-9]", await cluster.Redis(4, "TTL", "session"));
        Assert.Equal("1", await cluster.Redis(1, "DEL", "key:1"));
        Assert.Equal("1", await cluster.Redis(2, "HSET", "large", "new", "1"));

        // Whichever primaries remain must have their own pages of the large object.
        for (var stopped = 1; stopped <= 4; stopped++)
        {
            await cluster.Kill(stopped);
            var other = (stopped % 4) + 1;
            await Waiting.Until(async () => await cluster.Redis(other, "HGET", "large", "field 9999") == "9999", "a read");
            Assert.Equal("10001", await cluster.Redis(other, "HLEN", "large"));
            Assert.Equal("0", await cluster.Redis(other, "EXISTS", "key:1"));
            await cluster.Up();
        }
        Assert.Equal($"{TaggedKeys + SpreadKeys + 1}", await cluster.Redis(1, "DBSIZE"));
    }

    private static IEnumerable<string> Rows()
    {
        for (var i = 0; i < TaggedKeys; i++) yield return $$"""{"key":"{tag}{{i}}","value":"v"}""";
        for (var i = 0; i < SpreadKeys; i++) yield return $$"""{"key":"key:{{i}}","value":"{{i}}"}""";
        var fields = string.Join(',', Enumerable.Range(0, 10_000).Select(i => $"\"field {i}\":\"{i}\""));
        yield return $$"""{"key":"large","type":"hash","value":{{"{" + fields + "}"}}}""";
        yield return """{"key":"session","value":"s","ttl":86400}""";
    }
}
