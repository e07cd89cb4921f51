namespace KvStore.EndToEnd;

/// <summary>Tests with three node processes that acknowledged writes survive the loss of every process.</summary>
[Trait("Part", "faults")]
public sealed class DurabilitySpec : IAsyncLifetime
{
    private const int Keys = 60;
    private RealCluster _cluster = null!;

    /// <summary>The dumps must have a tombstone, and the first reap round is at a random time in its interval.</summary>
    public async Task InitializeAsync() => _cluster = await RealCluster.UpWithSetting(
        nodes: 3, TestPorts.OffsetOf(nameof(DurabilitySpec)), RealCluster.TestPartitions,
        "KV_STORE__ANTI_ENTROPY__REAP_INTERVAL=7d");

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Acknowledged_writes_survive_kill_9_of_all_nodes_and_the_replicas_agree()
    {
        for (var i = 0; i < Keys; i++) Assert.Equal("OK", await _cluster.Redis(1 + i % 3, "SET", $"k{i}", $"v{i}"));
        Assert.Equal("1", await _cluster.Redis(2, "DEL", "k0"));
        for (var node = 1; node <= 3; node++) await _cluster.Kill(node);

        await _cluster.Up();
        Assert.Equal("", await _cluster.Redis(1, "GET", "k0"));
        for (var i = 1; i < Keys; i++) Assert.Equal($"v{i}", await _cluster.Redis(1 + (i + 1) % 3, "GET", $"k{i}"));
        Assert.Contains("after a stop that was not clean", _cluster.Log(1), StringComparison.Ordinal);

        // Two replicas acknowledge a write, so the third may have been killed before it stored the last ones.
        await Waiting.UntilTreesAreEqual(Enumerable.Range(1, 3).Select(_cluster.Api));
        Assert.Equal(0, (await _cluster.Kv("down")).ExitCode);
        var dumps = new[] { await Dump(1), await Dump(2), await Dump(3) };
        Assert.Equal(Keys + 1, dumps[0].Split('\n').Length);
        Assert.All(dumps, dump => Assert.Equal(dumps[0], dump));

        await _cluster.Up();
        for (var i = 1; i < Keys; i++) Assert.Equal($"v{i}", await _cluster.Redis(1 + i % 3, "GET", $"k{i}"));
        Assert.Contains("after a clean stop", _cluster.Log(1), StringComparison.Ordinal);
    }

    private async Task<string> Dump(int node)
    {
        var dump = await Programs.Kv("dump", _cluster.DataOf(node));
        Assert.True(dump.ExitCode == 0, dump.Errors);
        return dump.Output;
    }
}
