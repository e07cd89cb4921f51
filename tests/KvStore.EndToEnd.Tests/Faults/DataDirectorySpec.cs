namespace KvStore.EndToEnd;

/// <summary>Tests how three node processes treat a data directory that is foreign, in use or missing.</summary>
[Trait("Part", "faults")]
public sealed class DataDirectorySpec : IAsyncLifetime
{
    private RealCluster _cluster = null!;

    public async Task InitializeAsync() =>
        _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(DataDirectorySpec)));

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_directory_of_another_node_is_refused_and_so_is_one_that_is_in_use()
    {
        var inUse = await Programs.Kv("dump", _cluster.DataOf(1));
        Assert.Equal(1, inUse.ExitCode);
        Assert.Contains("is locked by another process", inUse.Errors, StringComparison.Ordinal);

        Assert.Equal(0, (await _cluster.Kv("down")).ExitCode);
        Directory.Delete(_cluster.DataOf(1), recursive: true);
        Directory.Move(_cluster.DataOf(2), _cluster.DataOf(1));
        var up = await _cluster.Kv("up", "--detach");
        Assert.Equal(1, up.ExitCode);
        Assert.Contains("holds the data of node", up.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_lost_its_disk_does_not_start_and_the_others_keep_serving()
    {
        for (var i = 0; i < 10; i++) Assert.Equal("OK", await _cluster.Redis(1, "SET", $"k{i}", $"v{i}"));
        await _cluster.Kill(3);
        Directory.Delete(_cluster.DataOf(3), recursive: true);
        var up = await _cluster.Kv("up", "--detach");
        Assert.Equal(1, up.ExitCode);
        Assert.Contains("its data was lost", up.Errors, StringComparison.Ordinal);
        for (var i = 0; i < 10; i++) Assert.Equal($"v{i}", await _cluster.Redis(1 + i % 2, "GET", $"k{i}"));

        // The processes that were already running are still tracked, and stop with the rest.
        Assert.All((int[])[1, 2], node => Assert.NotEqual(0, _cluster.Pid(node)));
        Assert.StartsWith("2 nodes stopped", (await _cluster.Kv("down")).Output, StringComparison.Ordinal);
    }
}
