using System.Net;
using System.Net.Sockets;

namespace KvStore.EndToEnd;

/// <summary>
/// A proxy that forwards a fixed number of bytes to a port and then stalls, so that a client is stopped mid-transfer however fast
/// it is.
/// </summary>
internal sealed class StallingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TaskCompletionSource _stalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _left;

    public StallingProxy(int to, long bytes)
    {
        _left = bytes;
        _listener.Start();
        _ = Accept(to);
    }

    public string Place => $"{_listener.LocalEndpoint}";

    public Task Stalled => _stalled.Task;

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
        await Task.WhenAny(server.GetStream().CopyToAsync(client.GetStream()), Forward(client.GetStream(), server.GetStream()));
    }

    private async Task Forward(Stream from, Stream to)
    {
        var buffer = new byte[64 * 1024];
        while (true)
        {
            var read = await from.ReadAsync(buffer);
            if (read == 0) break;
            if (Interlocked.Add(ref _left, -read) < 0) _stalled.TrySetResult();
            else await to.WriteAsync(buffer.AsMemory(0, read));
        }
    }
}
