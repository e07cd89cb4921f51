using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace KvStore.Client.Tests;

/// <summary>Forwards connections from its port to another, in one direction only, like a NAT router.</summary>
internal sealed class OneWayRouter : IAsyncDisposable
{
    private readonly TcpListener _port = new(IPAddress.Loopback, 0);
    private readonly ConcurrentBag<TcpClient> _open = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _serving;
    private volatile int _target;

    public OneWayRouter(int target)
    {
        _target = target;
        _port.Start();
        _serving = Serve();
    }

    public int Port => ((IPEndPoint)_port.LocalEndpoint).Port;

    /// <summary>Forwards connections to a different port from now on.</summary>
    public void LeadTo(int target)
    {
        _target = target;
        Cut();
    }

    /// <summary>Closes all connections.</summary>
    public void Cut()
    {
        while (_open.TryTake(out var one)) one.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        // The loop ends first: an accept on a closed listener throws one of several exceptions, depending on the timing.
        await _stopping.CancelAsync();
        await _serving;
        _port.Dispose();
        _stopping.Dispose();
        Cut();
    }

    private async Task Serve()
    {
        try
        {
            while (true) _ = PassOn(await _port.AcceptTcpClientAsync(_stopping.Token));
        }
        catch (OperationCanceledException)
        {
            // The router has stopped.
        }
    }

    private async Task PassOn(TcpClient caller)
    {
        var node = new TcpClient();
        _open.Add(caller);
        _open.Add(node);
        try
        {
            await node.ConnectAsync(IPAddress.Loopback, _target);
            var near = caller.GetStream();
            var far = node.GetStream();
            await Task.WhenAny(near.CopyToAsync(far), far.CopyToAsync(near));
        }
        catch (Exception end) when (end is SocketException or IOException or ObjectDisposedException or InvalidOperationException)
        {
            // One side closed the connection, or the node is down.
        }
        caller.Dispose();
        node.Dispose();
    }
}
