using System.Net.Sockets;
using System.Text;
using KvStore.Parsers;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Sends arbitrary input to the Redis listener while a valid client must continue to be served.</summary>
public sealed class GeneratedClientsSpec(RespNode node) : IClassFixture<RespNode>
{
    private static readonly TimeSpan Timeout = HangGuard.Timeout;

    [Fact]
    public async Task No_input_from_one_client_keeps_another_from_being_served()
    {
        using var other = new TcpClient();
        await other.ConnectAsync(node.Port);
        await PortFuzzer.Run(
            node.Port,
            [
                .. new[]
                {
                    "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nvalue\r\n", "*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n",
                    "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n",
                    "*5\r\n$6\r\nKV.PUT\r\n$1\r\nk\r\n$1\r\nv\r\n$7\r\nCONTEXT\r\n$8\r\nAQABScFS\r\n",
                    "SET \"a key\" 'it\\'s' EX 10\r\n", "SCAN 0 MATCH a*[b-c] COUNT 9\r\n",
                }.Select(Encoding.Latin1.GetBytes),
            ],
            async number =>
            {
                var value = $"{number:000000}";
                Assert.Equal(
                    $"+OK\r\n$6\r\n{value}\r\n",
                    await Ask(other.GetStream(), $"SET undisturbed {value}\r\nGET undisturbed\r\n", length: 17));
            });
    }

    private static async Task<string> Ask(NetworkStream stream, string commands, int length)
    {
        await stream.WriteAsync(Encoding.ASCII.GetBytes(commands));
        var answer = new byte[length];
        await stream.ReadExactlyAsync(answer).AsTask().WaitAsync(Timeout);
        return Encoding.ASCII.GetString(answer);
    }
}
