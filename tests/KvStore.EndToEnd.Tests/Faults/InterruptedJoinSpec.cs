using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>A joining node is killed after some partitions have moved to it.</summary>
[Trait("Part", "faults")]
public sealed class InterruptedJoinSpec
{
    private const int Keys = 60;

    [Fact]
    public async Task Kv_names_the_way_out_and_the_ring_returns_to_its_three_nodes()
    {
        await using var cluster = await RealCluster.UpWithDefaults(nodes: 3, TestPorts.OffsetOf(nameof(InterruptedJoinSpec)));
        for (var i = 0; i < Keys; i++) Assert.Equal("OK", await cluster.Redis(1, "SET", $"k{i}", $"v{i}"));
        Assert.Equal(0, (await cluster.Kv("join")).ExitCode);
        await RingChanges.Commit(cluster.Api(1));
        await Waiting.Until(async () => (await Ring()).GetProperty("moved").GetInt32() > 0, "the first partitions have moved");
        await cluster.Kill(4);
        await Waiting.Until(
            async () => (await Ring()).GetProperty("advice").ValueKind == JsonValueKind.String, "the change is blocked");

        Assert.Contains("run kv remove ", (await cluster.Kv("ring")).Errors, StringComparison.Ordinal);
        Assert.Contains("run kv remove ", (await cluster.Kv("cancel")).Errors, StringComparison.Ordinal);
        Assert.Contains("run kv remove ", (await cluster.Kv("replace", "4")).Errors, StringComparison.Ordinal);
        Assert.Equal(0, (await cluster.Kv("remove", "4")).ExitCode);
        Assert.Contains("It is reversed", (await cluster.Kv("plan")).Errors, StringComparison.Ordinal);
        var committed = await cluster.Kv("commit", "--wait");

        Assert.True(committed.ExitCode == 0, committed.Errors);
        Assert.Equal(3, (await Ring()).GetProperty("members").GetArrayLength());
        for (var i = 0; i < Keys; i++) Assert.Equal($"v{i}", await cluster.Redis(1 + i % 3, "GET", $"k{i}"));
        Assert.Equal("OK", await cluster.Redis(1, "FLUSHDB"));

        Task<JsonElement> Ring() => cluster.Api(1).Get("ring");
    }
}
