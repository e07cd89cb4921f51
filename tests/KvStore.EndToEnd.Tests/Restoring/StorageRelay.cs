using System.Net;
using System.Net.Sockets;

namespace KvStore.EndToEnd.Restoring;

/// <summary>Forwards connections to a port on loopback. While it is away, it closes each at its next bytes.</summary>
internal sealed class StorageRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public StorageRelay(int to)
    {
        _listener.Start();
        _ = Accept(to);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public bool IsAway { get; set; }

    /// <summary>Whether a request or a reply has been lost.</summary>
    public bool HasDropped { get; private set; }

    public void Dispose() => _listener.Dispose();

    private async Task Accept(int to)
    {
        while (true) _ = Carry(await _listener.AcceptTcpClientAsync(), to);
    }

    private async Task Carry(TcpClient accepted, int to)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, to);
        await Task.WhenAny(Forward(server.GetStream(), client.GetStream()), Forward(client.GetStream(), server.GetStream()));
    }

    private async Task Forward(NetworkStream from, NetworkStream to)
    {
        var buffer = new byte[64 * 1024];
        while (true)
        {
            var read = await from.ReadAsync(buffer);
            if (read == 0) break;
            if (IsAway)
            {
                HasDropped = true;
                return;
            }
            await to.WriteAsync(buffer.AsMemory(0, read));
        }
    }
}
