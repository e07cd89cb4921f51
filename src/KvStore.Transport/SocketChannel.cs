using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using KvStore.Transport.Delays;
using KvStore.Transport.Loop;
using KvStore.Transport.Tls;

namespace KvStore.Transport;

/// <summary>
/// A socket and its stream: either plain, or TLS with a completed handshake.
/// <para>Owner: the object that receives it. Threading: one reader and one writer at a time; <see cref="Dispose"/> from any
/// thread.</para>
/// </summary>
internal sealed class SocketChannel : IDisposable
{
    private static readonly TimeSpan MaxDrainTime = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IDisposable? _socket;
    private readonly Action _endSending;
    private readonly IDisposable? _trust;

    /// <summary>Creates a channel on a socket. If its stream is delayed, that stream shuts it down and closes it.</summary>
    public SocketChannel(Socket socket, Stream stream, EventLoop? loop, DelayedStream? delayed = null)
    {
        _socket = (IDisposable?)delayed ?? socket;
        Stream = stream;
        Loop = loop;
        _endSending = delayed is null ? () => socket.Shutdown(SocketShutdown.Send) : delayed.EndSending;
        Local = (IPEndPoint)socket.LocalEndPoint!;
        Remote = (IPEndPoint)socket.RemoteEndPoint!;
        _trust = (stream as VerifiedStream)?.Register?.Invoke(OnDistrusted, Drain);
    }

    /// <summary>Creates a channel on a simulated network.</summary>
    public SocketChannel(Stream stream, IPEndPoint local, IPEndPoint remote, Action endSending)
    {
        Stream = stream;
        Local = local;
        Remote = remote;
        _endSending = endSending;
    }

    /// <summary>What the peer has proved. The channel closes itself if the peer's certificate loses its trust.</summary>
    public PeerCredentials Peer => (Stream as VerifiedStream)?.Peer ?? PeerCredentials.Unverified;

    /// <summary>
    /// Asks the owner to move its traffic to a new connection, after a certificate has changed. The channel closes itself a few
    /// seconds later, or immediately if this is null.
    /// </summary>
    public Action? OnDrain { get; set; }

    /// <summary>Whether the channel is drained, rather than closed immediately, when its peer loses its trust.</summary>
    public bool DrainsWhenDistrusted { get; set; }

    public Stream Stream { get; }

    /// <summary>The loop on which the stream does its I/O; null if it uses the thread pool.</summary>
    public EventLoop? Loop { get; }

    /// <summary>Whether the connection uses TLS 1.2, the highest version that Akka.NET's own transport supports.</summary>
    public bool IsTls12 => Stream is SslStream { SslProtocol: SslProtocols.Tls12 };

    public IPEndPoint Local { get; }

    public IPEndPoint Remote { get; }

    /// <summary>
    /// Shuts down the sending side. The caller must keep reading: otherwise incoming data resets the connection, and the last
    /// bytes sent are lost.
    /// </summary>
    public async Task EndSending()
    {
        if (Stream is SslStream tls) await tls.ShutdownAsync().ConfigureAwait(false);
        _endSending();
    }

    /// <summary>Closes the socket first, because disposing a stream may wait for its reader or writer.</summary>
    public void Dispose()
    {
        _trust?.Dispose();
        _socket?.Dispose();
        Stream.Dispose();
        _closed.TrySetResult();
    }

    private void OnDistrusted()
    {
        if (DrainsWhenDistrusted) _ = Drain();
        else Dispose();
    }

    private async Task Drain()
    {
        if (OnDrain is { } drain)
        {
            drain();
            await _closed.Task.WaitAsync(MaxDrainTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        Dispose();
    }
}
