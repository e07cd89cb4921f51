using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using KvStore.Transport.Connections;
using KvStore.Transport.Loop;
using KvStore.Transport.Tls;

namespace KvStore.Transport;

/// <summary>
/// Identifies the peer of an inbound connection: first by its certificate, if required, then by its first bytes. Until then the
/// upper layers do not see the connection, and it holds only a few kilobytes for a bounded time.
/// <para>The first four bytes select the protocol: a frame length means Akka.Remote, and <see cref="Connector.Preamble"/> means a
/// <c>DirectConnection</c>.</para>
/// <para>Thread-safe.</para>
/// </summary>
internal sealed class InboundHandshake(
    TransportSettings settings, TlsHandshake? tls, RefusalLog refusals, ILoggingAdapter log, EventLoop? loop)
{
    /// <summary>The size limit of the first frame. An ASSOCIATE holds only names and numbers.</summary>
    private const int MaxHandshakeBytes = 4 << 10;

    private readonly PendingHandshakes _pendingHandshakes = new(settings.MaxPendingHandshakes);

    /// <summary>Returns the identified peer, or null if it was refused or has disconnected.</summary>
    public async Task<InboundPeer?> Accept(Socket socket, CancellationToken stopping)
    {
        LinkedListNode<IDisposable>? place = null;
        Stream? stream = null;
        var from = (IPEndPoint?)null;
        try
        {
            from = (IPEndPoint)socket.RemoteEndPoint!;
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            timeout.CancelAfter(settings.HandshakeTimeout);
            settings.Apply(socket);
            stream = loop is null ? new NetworkStream(socket, ownsSocket: true) : new LoopStream(socket, loop, Stage.Link);
            stream = settings.Filter(stream);
            place = _pendingHandshakes.Add(stream);
            if (tls is not null) stream = await tls.Accept(stream, timeout.Token).ConfigureAwait(false);
            var first = new byte[FrameReader.PrefixBytes];
            await stream.ReadExactlyAsync(first, timeout.Token).ConfigureAwait(false);
            var wantsConnection = first.AsSpan().SequenceEqual(Connector.Preamble);
            if (wantsConnection)
            {
                await stream.WriteAsync(Connector.Preamble, timeout.Token).ConfigureAwait(false);
                await stream.ReadExactlyAsync(first, timeout.Token).ConfigureAwait(false);
            }
            var length = BinaryPrimitives.ReadInt32LittleEndian(first);
            if (length is <= 0 or > MaxHandshakeBytes) throw new PeerRefusedException(Describe(first));
            var handshake = new byte[length];
            await stream.ReadExactlyAsync(handshake, timeout.Token).ConfigureAwait(false);
            var frame = UnsafeByteOperations.UnsafeWrap(handshake);
            if (wantsConnection) return new InboundPeer(new SocketChannel(socket, stream, loop), null, frame);
            return HandshakeOrigin.Read(frame) is { } origin
                ? new InboundPeer(new SocketChannel(socket, stream, loop), origin, frame)
                : throw new PeerRefusedException("its first bytes are not those of an actor system");
        }
        catch (Exception problem)
        {
            socket.Dispose();
            stream?.Dispose();
            if (from is null || stopping.IsCancellationRequested) return null;
            if (problem is PeerRefusedException) Refuse(from, problem.Message);
            else if (problem is AuthenticationException) Refuse(from, $"the TLS handshake failed ({problem.Message})");
            else log.Debug("{0} disconnected before it identified itself: {1}", from, problem.Message);
            return null;
        }
        finally
        {
            if (place is not null) _pendingHandshakes.Remove(place);
        }
    }

    public void Refuse(IPEndPoint caller, string reason) => refusals.Say(
        HostAddresses.TextOf(caller.Address), reason, $"Refused a connection from {caller}: {reason}. Nothing else is affected.");

    private static string Describe(ReadOnlySpan<byte> first) => first switch
    {
        [0x16, 0x03, ..] => "it uses TLS, and this system does not (enable-ssl)",
        _ when Encoding.ASCII.GetString(first) is "GET " or "POST" or "HEAD" or "PUT " or "OPTI" =>
            "it uses HTTP, and this port is for actor systems",
        _ => $"it begins with the bytes {Convert.ToHexString(first)}, which are not an Akka.Remote handshake",
    };
}

/// <summary>An inbound connection whose peer has identified itself.</summary>
/// <param name="Channel">The connection.</param>
/// <param name="Origin">The address of the peer's actor system; null if the peer requests a <c>DirectConnection</c>.</param>
/// <param name="First">The identifying frame, which Akka.Remote must also receive; for a <c>DirectConnection</c>, the requested
/// name.</param>
internal sealed record InboundPeer(SocketChannel Channel, Address? Origin, ByteString First);
