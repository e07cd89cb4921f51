namespace KvStore.EndToEnd;

/// <summary>Runs the .NET client's example against real processes, one of which is killed and restarted.</summary>
[Trait("Part", "programs")]
public sealed class DotnetClientSpec
{
    [Fact]
    public async Task The_example_runs_through_any_node_with_one_killed_and_through_the_one_that_came_back()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(DotnetClientSpec)));
        for (var node = 1; node <= 3; node++) await Runs(cluster.Contact(node));

        await cluster.Kill(1);
        await Runs(cluster.Contact(1), cluster.Contact(2));

        Assert.Equal(0, (await cluster.Kv("up", "--nodes", "3", "--detach")).ExitCode);
        await Runs(cluster.Contact(1));
    }

    private static async Task Runs(params string[] contacts)
    {
        var ended = await Programs.Example("QuickStart", contacts);
        Assert.True(ended.ExitCode == 0, $"{string.Join(' ', contacts)}:\n{ended.Output}\n{ended.Errors}");
        Assert.Contains("basket has 2 siblings: bread and milk", ended.Output, StringComparison.Ordinal);
        Assert.EndsWith("fruit is Absent", ended.Output, StringComparison.Ordinal);
    }
}
