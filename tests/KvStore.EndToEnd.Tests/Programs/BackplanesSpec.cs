namespace KvStore.EndToEnd;

/// <summary>Libraries that connect an application's servers through Redis deliver between servers at different nodes.</summary>
[Trait("Part", "programs")]
public sealed class BackplanesSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public Task SignalR_reaches_all_clients_single_clients_and_groups() => Run("dotnet", Programs.RedisApplications, "signalr");

    [Fact]
    public Task Socket_io_broadcasts_in_order_and_finds_the_sockets_of_all_servers() =>
        Run("node", Programs.NodeScript("socket-io.mjs"));

    [Fact]
    public Task FusionCache_replaces_and_removes_the_values_of_other_caches() =>
        Run("dotnet", Programs.RedisApplications, "fusioncache");

    private async Task Run(string program, params string[] arguments)
    {
        var ports = Enumerable.Range(1, 3).Select(node => $"{Cluster.RespPort(node)}");
        var ended = await Programs.Run(program, [.. arguments, .. ports]);
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");
        Assert.Equal("delivered between 3 servers", ended.Output);
    }
}
