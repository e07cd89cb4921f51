using System.Net;
using System.Net.Sockets;
using KvStore.Ports.Runtime;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace KvStore.Redis.Server.Sockets;

/// <summary>
/// A Kestrel transport whose connections run on the node's event loop. The Redis and DynamoDB ports use it. The HTTP port
/// does not, because its handlers may block.
/// </summary>
/// <param name="loop">The node's loop.</param>
/// <param name="usesLoop">Selects the endpoints that use the loop.</param>
/// <param name="others">Binds the other endpoints.</param>
internal sealed class LoopListeners(EventLoop loop, Func<EndPoint, bool> usesLoop, IConnectionListenerFactory others)
    : IConnectionListenerFactory
{
    /// <summary>Kestrel's default.</summary>
    private const int Backlog = 512;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (!usesLoop(endpoint)) return others.BindAsync(endpoint, cancellationToken);
        try
        {
            var port = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            port.Listen(Backlog);
            return new(new Listener(port, loop));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }
    }

    private sealed class Listener(Socket port, EventLoop loop) : IConnectionListener
    {
        /// <summary>The pause after a failed accept. The usual cause is a lack of file descriptors.</summary>
        private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

        public EndPoint EndPoint { get; } = port.LocalEndPoint!;

        /// <summary>Returns null once the port is unbound. A connection that fails before it is set up is skipped.</summary>
        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? socket = null;
                try
                {
                    socket = await port.AcceptAsync(cancellationToken);
                    socket.NoDelay = true;
                    return new LoopConnection(socket, loop);
                }
                catch (Exception end) when (end is ObjectDisposedException
                    or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    socket?.Dispose();
                    return null;
                }
                catch (Exception failure) when (failure is SocketException or IOException)
                {
                    if (socket is null) await ListenerRuntime.Machine.Time.Delay(Pause, cancellationToken);
                    else socket.Dispose();
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            port.Dispose();
            return default;
        }
    }
}
