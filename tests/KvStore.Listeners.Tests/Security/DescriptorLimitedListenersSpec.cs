using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Node.Settings;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace KvStore.Listeners.Tests.Security;

/// <summary>Clients connect until only the file descriptors reserved for the node remain.</summary>
public sealed class DescriptorLimitedListenersSpec
{
    private static readonly TimeSpan Timeout = HangGuard.Timeout;

    [Theory]
    [InlineData(300, 250, 268)]
    [InlineData(1024, 224, 824)]
    [InlineData(20_000, 250, 18_976)]
    public void A_part_of_the_descriptors_is_kept_for_the_node(long most, long taken, long firstReserved) =>
        Assert.Equal(firstReserved, new FileDescriptors(most, taken).FirstReserved);

    [Theory]
    [InlineData(1024, 500, 824)]
    [InlineData(65_536, 16_384, 48_628)]
    [InlineData(1_048_576, 65_536, 982_516)]
    public void Open_tables_follow_the_limit_and_clients_cannot_take_their_descriptors(int most, int tables, long firstReserved)
    {
        Assert.Equal(tables, StorageSettings.AutoOpenTables(most));
        Assert.Equal(firstReserved, new FileDescriptors(most, Taken: 224) { OpenTables = tables }.FirstReserved);
    }

    [Fact]
    public async Task A_client_is_refused_with_an_error_when_descriptors_run_low_and_the_listener_keeps_accepting()
    {
        await using var listener = await Bind(new FileDescriptors(0, 0));
        var accepting = listener.AcceptAsync();
        for (var i = 0; i < 3; i++) Assert.Equal("-ERR full\r\n", await ReadToEnd((IPEndPoint)listener.EndPoint));
        Assert.False(accepting.IsCompleted);
        await listener.UnbindAsync();
        Assert.Null(await accepting);
    }

    [Fact]
    public async Task Clients_are_accepted_while_enough_descriptors_are_free()
    {
        await using var listener = await Bind(FileDescriptors.OfThisProcess());
        var accepting = listener.AcceptAsync().AsTask();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.EndPoint);
        await using var connection = await accepting.WaitAsync(Timeout);
        Assert.NotNull(connection);
    }

    private static ValueTask<IConnectionListener> Bind(FileDescriptors descriptors) => new DescriptorLimitedListeners(
        new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance), descriptors,
        _ => Encoding.ASCII.GetBytes("-ERR full\r\n"), NullLogger<DescriptorLimitedListeners>.Instance)
        .BindAsync(new IPEndPoint(IPAddress.Loopback, 0));

    private static async Task<string> ReadToEnd(IPEndPoint endpoint)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(endpoint);
        using var reader = new StreamReader(client.GetStream(), Encoding.ASCII);
        return await reader.ReadToEndAsync().WaitAsync(Timeout);
    }
}
