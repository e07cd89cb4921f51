namespace KvStore.EndToEnd;

/// <summary>
/// A node that cannot start with its configuration reports the reason, also in its exit code, and changes nothing.
/// </summary>
[Trait("Part", "operations")]
public sealed class RefusedStartSpec : IDisposable
{
    private static readonly int Offset = TestPorts.OffsetOf(nameof(RefusedStartSpec));
    private const int WrongConfiguration = 3, ForeignData = 4, TakenPort = 5;
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-refused-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Data_of_another_cluster_is_refused_and_a_directory_in_use_too()
    {
        await using var group = await NodeGroup.Up(nodes: 3, Offset);
        using (var connection = await RespClient.Connect(group[1].Ports.Resp))
            Assert.Equal("OK", (await connection.Ask("SET", "k", "v")).Text);
        var founders = Members(1, 2, 3);
        var inUse = await Refused(ForeignData, $"""
            kv-store.node.id = "{NodeGroup.IdOf(1)}"
            kv-store.cluster.members = [{founders}]
            kv-store.storage.directory = "{group[1].Data}"
            """);
        Assert.True(inUse.Contains("is locked by another process", StringComparison.Ordinal), inUse);
        using (var connection = await RespClient.Connect(group[1].Ports.Resp))
            Assert.Equal("v", (await connection.Ask("GET", "k")).Text);

        Assert.Equal(0, await group[1].Stop());
        var before = (await DataDumps.Of(group[1].Data)).SelectMany(lines => lines).ToList();
        var others = await Refused(ForeignData, $"""
            kv-store.node.id = "{NodeGroup.IdOf(1)}"
            kv-store.cluster.members = [{Members(1, 2, 4)}]
            kv-store.storage.directory = "{group[1].Data}"
            """);
        Assert.Contains("holds data of cluster", others, StringComparison.Ordinal);
        Assert.Equal(before, (await DataDumps.Of(group[1].Data)).SelectMany(lines => lines));

        await group.Restart(1);
        await group.UntilConnected();
        using (var connection = await RespClient.Connect(group[1].Ports.Resp))
            Assert.Equal("v", (await connection.Ask("GET", "k")).Text);
    }

    [Fact]
    public async Task A_founder_without_its_data_does_not_start_however_often_it_is_tried()
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var refusal = await Refused(ForeignData, $"""
                kv-store.node.id = "{NodeGroup.IdOf(1)}"
                kv-store.cluster.members = [{Members(1, 2, 3)}]
                """);
            Assert.Contains(
                "is empty, but this node is one of the first nodes of its cluster", refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Every_error_in_the_configuration_is_named_and_no_data_directory_is_made()
    {
        var refusal = await Refused(WrongConfiguration, """
            kv-store.quorum { n = 3, r = 4 }
            kv-store.storage.sync = sometimes
            kv-store.cluster.partitions = 100
            kv-store.cluster.members = ["nobody"]
            kv-store.timeouts.request = soon
            kv-store.no-such-setting = 1
            """);
        foreach (var mistake in
            (string[])["quorum", "storage.sync", "cluster.partitions", "cluster.members", "timeouts.request", "no-such-setting"])
            Assert.Contains(mistake, refusal, StringComparison.Ordinal);
        Assert.Contains("node.conf:6", refusal, StringComparison.Ordinal);
        Assert.Contains("nothing was started", refusal, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_folder, "data")));
    }

    [Fact]
    public async Task A_founder_without_a_node_id_creates_no_data_directory()
    {
        await using var node = new RealNode(_folder, NodePorts.Of(Offset, 9), $"kv-store.cluster.members = [{Members(9)}]");
        node.Start(init: true);
        Assert.Equal(WrongConfiguration, await node.Ended());
        Assert.Contains("kv-store.node.id: is not set", node.Log, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_folder, "data")));
    }

    [Fact]
    public async Task A_setting_that_Akka_refuses_is_reported_with_its_location_too()
    {
        var refusal = await Refused(WrongConfiguration, $"""
            akka.cluster.downing-provider-class = Nobody
            kv-store.cluster.members = [{Members(9)}]
            """);
        Assert.Contains(
            "Akka.NET does not start with these settings: Could not resolve type 'Nobody'", refusal, StringComparison.Ordinal);
        Assert.Contains("Check node.conf:1: akka.cluster.downing-provider-class", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", refusal, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_folder, "data")));
    }

    [Fact]
    public async Task A_port_in_use_is_reported_with_what_to_do()
    {
        var port = NodePorts.Of(Offset, 9).Remoting;
        using var other = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, port);
        other.Start();
        var refusal = await Refused(TakenPort, $"""
            kv-store.node.id = "{NodeGroup.IdOf(1)}"
            kv-store.cluster.members = [{Members(1, 2, 3)}]
            """);
        Assert.Contains($"KvStore.Server: Port {port} of 127.0.0.1 is taken", refusal, StringComparison.Ordinal);
        Assert.Contains("set another port in akka.remote.dot-netty.tcp.port", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", refusal, StringComparison.Ordinal);
    }

    /// <summary>Returns the output of a node that must refuse to start.</summary>
    private async Task<string> Refused(int exitCode, string settings)
    {
        await using var node = new RealNode(_folder, NodePorts.Of(Offset, 9), settings);
        node.Start();
        Assert.Equal(exitCode, await node.Ended());
        return node.Log;
    }

    private static string Members(params int[] numbers) =>
        string.Join(", ", numbers.Select(number => $"\"{NodeGroup.IdOf(number)}@127.0.0.1:{4052 + Offset + number}\""));
}
