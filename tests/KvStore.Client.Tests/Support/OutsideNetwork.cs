using System.Collections.Concurrent;
using System.Net.Sockets;
using Akka.Actor;
using KvStore.Transport;
using KvStore.Transport.Connections;

namespace KvStore.Client.Tests;

/// <summary>An application's actor system in another network than the nodes. It reaches only forwarded addresses.</summary>
internal sealed class OutsideNetwork : IAsyncDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("application", KvClient.Configuration);
    private readonly ConcurrentDictionary<string, Func<string?>> _forwarded = [];
    private readonly ConcurrentQueue<SocketChannel> _open = [];

    public OutsideNetwork()
    {
        var config = _system.Settings.Config;
        var settings = TransportSettings.Read(config.GetConfig("akka.remote.dot-netty.tcp"), config);
        new SystemRuntime(TimeProvider.System, new Connector(settings, Open, (_, problem) => problem.Message)).Install(_system);
    }

    /// <param name="address">The HOST:PORT that the application uses.</param>
    /// <param name="target">Returns the node's HOST:PORT for a new connection, or null if the connection fails.</param>
    public void Forward(string address, Func<string?> target) => _forwarded[address] = target;

    public Task<KvClient> Connect(KvClientOptions options, params string[] contacts) =>
        KvClient.ConnectAsync(_system, contacts, options);

    public void CutConnections()
    {
        while (_open.TryDequeue(out var channel)) channel.Dispose();
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private async Task<SocketChannel> Open(Address peer)
    {
        var target = _forwarded.GetValueOrDefault($"{peer.Host}:{peer.Port}")?.Invoke() ?? throw new IOException("No route");
        var node = new Uri($"tcp://{target}");
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(node.Host, node.Port);
        var channel = new SocketChannel(socket, new NetworkStream(socket, ownsSocket: true), loop: null);
        _open.Enqueue(channel);
        return channel;
    }
}
