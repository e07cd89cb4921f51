using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace KvStore.EndToEnd;

/// <summary>
/// A node that is asked to stop while clients are connected accepts no new requests, completes those in progress, and exits.
/// </summary>
[Trait("Part", "faults")]
public sealed class GracefulStopSpec
{
    private const string Alone = "kv-store.quorum { n = 1, r = 1, w = 1 }";

    [Fact]
    public async Task A_node_with_an_idle_and_a_busy_client_stops_and_answers_every_accepted_command()
    {
        await using var group = await NodeGroup.Up(nodes: 1, TestPorts.OffsetOf(nameof(GracefulStopSpec)), Alone);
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
        var bytes = new byte[4096];
        var text = new StringBuilder();
        try
        {
            while (true)
            {
                var count = await stream.ReadAsync(bytes);
                if (count == 0) break;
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
