using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace KvStore.Redis.Server.Sockets;

/// <summary>
/// A client's connection on the event loop. The pipes read and write the socket directly, so nothing is read ahead of the
/// handler, and a failure of the socket is an <see cref="IOException"/>.
/// </summary>
internal sealed class LoopConnection : DefaultConnectionContext, IConnectionSocketFeature
{
    /// <summary>As much as Kestrel's own transport reads ahead.</summary>
    private const int MaxDiscardedBytes = 1 << 20;

    private readonly CancellationTokenSource _closed = new();
    private readonly LoopStream _stream;

    public LoopConnection(Socket socket, EventLoop loop)
    {
        Socket = socket;
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        _stream = new LoopStream(socket, loop, Stage.Port);
        Transport = new Pipes(new SocketInput(_stream), new SocketOutput(_stream));
        ConnectionClosed = _closed.Token;
        Features.Set<IConnectionSocketFeature>(this);
    }

    public Socket Socket { get; }

    /// <summary>A middleware that prepares the loop's connections for HTTP. It must precede TLS.</summary>
    public static ConnectionDelegate ForHttp(ConnectionDelegate next) => connection =>
    {
        if (connection is LoopConnection { Transport: var pipes } own)
        {
            own.Transport = new Pipes(pipes.Input, new HttpOutput(pipes.Output, own._closed.CancelAsync));
            own.Features.Set<IMemoryPoolFeature>(Blocks.Instance);
        }
        return next(connection);
    };

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _stream.Dispose();
        _ = _closed.CancelAsync();
    }

    /// <summary>
    /// The pipes are not completed: that would return their buffers to the pool while a cancelled operation may still use them.
    /// </summary>
    public override async ValueTask DisposeAsync()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Send);
            DiscardInput();
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The peer has reset the connection, or it was aborted.
        }
        await _stream.DisposeAsync();
        await _closed.CancelAsync();
        await base.DisposeAsync();
    }

    /// <summary>Closing a socket with unread input resets the connection, which drops the queued replies.</summary>
    private void DiscardInput()
    {
        Span<byte> discarded = stackalloc byte[4096];
        for (var left = MaxDiscardedBytes; left > 0; left -= discarded.Length)
        {
            if (Socket.Receive(discarded, SocketFlags.None, out _) < discarded.Length) return;
        }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>Kestrel rents 0 bytes when any size will do, for which the shared pool returns an empty buffer.</summary>
    private sealed class Blocks : MemoryPool<byte>, IMemoryPoolFeature
    {
        public static readonly Blocks Instance = new();

        public MemoryPool<byte> MemoryPool => this;

        public override int MaxBufferSize => 4096;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

        protected override void Dispose(bool disposing)
        {
            // The buffers belong to the shared pool.
        }
    }
}
