using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace KvStore.EndToEnd;

/// <summary>
/// A node that is asked to stop while clients are connected accepts no new requests, completes those in progress, and exits.
/// </summary>
public sealed class StoppedNodeSpec
{
    private const string Alone = "kv-store.quorum { n = 1, r = 1, w = 1 }";

    [Fact]
    [Trait("Run", "Smoke")]
    public async Task A_node_with_an_idle_and_a_busy_client_stops_and_answers_every_accepted_command()
    {
        await using var group = await NodeGroup.Up(nodes: 1, TestPorts.OffsetOf(nameof(StoppedNodeSpec)), Alone);
        using var idle = new RawRedis(group[1].Ports.Resp);
        Assert.Equal("+PONG\r\n", idle.Ask("PING"));
        using var busy = new TcpClient("127.0.0.1", group[1].Ports.Resp);
        var firstReply = new TaskCompletionSource();
        var sending = KeepSending(busy.GetStream());
        var answered = CountReplies(busy.GetStream(), firstReply);
        await firstReply.Task;

        Assert.Equal(0, await group[1].Stop());

        await sending;
        var replies = await answered;
        await group.Restart(1);
        using var after = new RawRedis(group[1].Ports.Resp);
        var count = replies.ToString(CultureInfo.InvariantCulture);
        Assert.Equal($"${count.Length}\r\n{count}\r\n", after.Ask("GET", "n"));
    }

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

    private static async Task KeepSending(NetworkStream stream)
    {
        var command = "INCR n\r\n"u8.ToArray();
        try
        {
            while (true) await stream.WriteAsync(command);
        }
        catch (IOException)
        {
            // The node closed the connection, as the test expects.
        }
    }

    /// <summary>
    /// Returns the number of complete reply lines received before the connection closed. They must be consecutive integers.
    /// </summary>
    private static async Task<int> CountReplies(NetworkStream stream, TaskCompletionSource first)
    {
        var (bytes, text) = (new byte[4096], new StringBuilder());
        try
        {
            while (await stream.ReadAsync(bytes) is var count and > 0)
            {
                text.Append(Encoding.ASCII.GetString(bytes, 0, count));
                first.TrySetResult();
            }
        }
        catch (IOException)
        {
            // The node closed the connection with unread commands, which is equally valid.
        }
        var lines = text.ToString().Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        for (var i = 0; i < lines.Length; i++) Assert.Equal($":{i + 1}", lines[i]);
        return lines.Length;
    }
}
