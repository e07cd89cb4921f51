namespace KvStore.EndToEnd;

/// <summary>Stops nodes that are still starting, are waiting to join, or keep their data in memory.</summary>
[Trait("Part", "faults")]
public sealed class StoppedNodeSpec
{
    /// <summary>The signal may arrive before the node's data exists, while it is created, or after the node is serving.</summary>
    [Fact]
    public async Task A_node_that_is_still_starting_stops_gracefully_and_restarts_from_its_data()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-starting-").FullName;
        var ports = NodePorts.Of(TestPorts.OffsetOf(nameof(StoppedNodeSpec)), 8);
        var settings = $$"""
            kv-store { node.id = "{{NodeGroup.IdOf(8)}}", cluster.members = ["{{NodeGroup.IdOf(8)}}@127.0.0.1:{{ports.Remoting}}"] }
            """;
        await using (var founder = new RealNode(folder, ports, settings))
        {
            founder.Start(init: true);
            await Waiting.Until(
                () => Task.FromResult(founder.Log.Contains("Remoting started", StringComparison.Ordinal)),
                "its remoting has started");
            Assert.Equal(0, await founder.Stop());
            founder.Start(init: true);
            await founder.UntilReady();
            Assert.Equal(0, await founder.Stop());
        }
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task A_node_that_is_waiting_to_join_stops_at_once()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-waiting-").FullName;
        var ports = NodePorts.Of(TestPorts.OffsetOf(nameof(StoppedNodeSpec)), 9);
        await using (var joiningNode = RealNode.JoiningNode(folder, ports, seed: 1))
        {
            joiningNode.Start();
            await Waiting.Until(
                () => Task.FromResult(joiningNode.Log.Contains("unreachable remote address", StringComparison.Ordinal)),
                "it has asked a member");
            Assert.Equal(0, await joiningNode.Stop());
            Assert.Contains("The node was stopped during startup", joiningNode.Log, StringComparison.Ordinal);
        }
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task An_in_memory_node_leaves_no_files_and_restarts_empty()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-memory-").FullName;
        var ports = NodePorts.Of(TestPorts.OffsetOf(nameof(StoppedNodeSpec)), 7);
        var settings = $$"""
            kv-store { node.id = "{{NodeGroup.IdOf(7)}}", cluster.members = ["{{NodeGroup.IdOf(7)}}@127.0.0.1:{{ports.Remoting}}"], storage.in-memory = yes }
            """;
        await using (var node = new RealNode(folder, ports, settings))
        {
            for (var start = 0; start < 2; start++)
            {
                node.Start();
                await node.UntilReady();
                using (var client = new RawRedis(ports.Resp))
                {
                    Assert.Equal("$-1\r\n", client.Ask("GET", "k"));
                    Assert.Equal("+OK\r\n", client.Ask("SET", "k", "v"));
                    Assert.Equal("$1\r\nv\r\n", client.Ask("GET", "k"));
                }
                Assert.Equal(0, await node.Stop());
            }
            Assert.Contains("in memory: the data is gone when this node stops", node.Log, StringComparison.Ordinal);
            Assert.False(Directory.Exists(node.Data));
        }
        Directory.Delete(folder, recursive: true);
    }
}
