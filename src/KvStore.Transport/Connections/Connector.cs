using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using KvStore.Transport.Tls;

namespace KvStore.Transport.Connections;

/// <summary>
/// Opens and accepts <c>DirectConnection</c> connections, using Akka.Remote's port and certificates.
/// <para>The initiator sends <see cref="Preamble"/>, then a frame with the name of the target. The acceptor echoes the preamble
/// as soon as it has read it. A peer without support closes the connection without replying. Detecting that costs one connection
/// and happens before any message could be lost. Announcing support in a greeting instead would delay each connection by an
/// exchange over Akka.Remote.</para>
/// <para>Owner: the transport. Thread-safe.</para>
/// <para>Invariants:
/// 1. No connection remains after <see cref="Shutdown"/>.
/// 2. An application reaches only the names that are open to applications.
/// 3. Applications cannot take the connections that nodes need, whether or not they have logged in.</para>
/// </summary>
/// <param name="settings">The transport's settings.</param>
/// <param name="connect">Opens a connection on which nothing has been sent; throws on failure.</param>
/// <param name="explain">Describes a failed connection attempt.</param>
internal sealed class Connector(
    TransportSettings settings, Func<Address, Task<SocketChannel>> connect, Func<Address, Exception, string> explain)
{
    /// <summary>
    /// The opening bytes. As a frame length they are negative, so no actor system sends them. The third byte is the version.
    /// </summary>
    public static readonly byte[] Preamble = [0x4B, 0x56, 0x01, 0xFF];

    /// <summary>The name under which an application's Akka.Remote association is answered.</summary>
    public const string ForAssociations = "association";

    private readonly ConcurrentDictionary<string, Target> _names = new();
    private readonly PendingHandshakes _pendingLogins = new(settings.MaxPendingHandshakes);
    private readonly ConcurrentDictionary<DirectConnection, byte> _open = new(ReferenceEqualityComparer.Instance);
    private volatile bool _isShut;
    private int _applications;

    private int MaxApplications => settings.MaxCallers - settings.MaxCallers / 4;

    /// <summary>Registers the handler of inbound connections for a name, replacing any previous handler.</summary>
    /// <param name="name">The name that peers request.</param>
    /// <param name="room">The maximum number of bytes queued for sending on one connection.</param>
    /// <param name="called">Takes ownership of an accepted connection.</param>
    /// <param name="admitsApplications">Whether peers without a node certificate may request the name. The handler must then
    /// check their credentials, and call <see cref="DirectConnection.OnLoggedIn"/>.</param>
    public void Answer(string name, int room, Action<DirectConnection> called, bool admitsApplications = false) =>
        _names[name] = new Target(room, called, admitsApplications);

    /// <summary>Unregisters a name. Later connections that request it are closed.</summary>
    public void Leave(string name) => _names.TryRemove(name, out _);

    /// <param name="peer">The address to connect to.</param>
    /// <param name="name">The target's name. Whether it exists is known only when it sends a frame or the connection
    /// ends.</param>
    /// <param name="room">The maximum number of bytes queued for sending.</param>
    public async Task<ConnectResult> OpenConnection(Address peer, string name, int room)
    {
        SocketChannel channel;
        try
        {
            channel = await connect(peer).ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            return new ConnectResult(null, Unsupported: false, explain(peer, problem));
        }
        try
        {
            using var timeout = new CancellationTokenSource(settings.ConnectWithin);
            await channel.Stream.WriteAsync(OpeningOf(name), timeout.Token).ConfigureAwait(false);
            var answer = new byte[Preamble.Length];
            await channel.Stream.ReadExactlyAsync(answer, timeout.Token).ConfigureAwait(false);
            if (answer.AsSpan().SequenceEqual(Preamble)) return new ConnectResult(Open(channel, room), Unsupported: false, "");
            channel.Dispose();
            return new ConnectResult(null, Unsupported: true, "it does not support direct connections");
        }
        catch (OperationCanceledException problem)
        {
            channel.Dispose();
            return new ConnectResult(null, Unsupported: false, explain(peer, problem));
        }
        catch (Exception problem)
        {
            channel.Dispose();
            return new ConnectResult(null, Unsupported: true, problem.Message);
        }
    }

    /// <summary>Passes an inbound connection to the handler of a name.</summary>
    /// <returns>A task that completes when the connection closes, or immediately if the name has no handler.</returns>
    /// <exception cref="PeerRefusedException">The peer is an application, and may not connect. The channel is closed.</exception>
    public Task Connect(SocketChannel channel, string name)
    {
        if (!_names.TryGetValue(name, out var answering))
        {
            channel.Dispose();
            return Task.CompletedTask;
        }
        if (channel.Peer.Kind == PeerKind.Application) return ConnectApplication(channel, answering);
        var connection = Open(channel, answering.Room);
        answering.Called(connection);
        return connection.Closed;
    }

    /// <summary>Closes all connections after flushing their queues, within the flush timeout.</summary>
    public Task Shutdown()
    {
        _isShut = true;
        foreach (var connection in _open.Keys) connection.End();
        return Task.WhenAll(_open.Keys.Select(connection => connection.Closed));
    }

    private static byte[] OpeningOf(string name)
    {
        var bytes = Encoding.UTF8.GetBytes(name);
        return [.. Preamble, .. BitConverter.GetBytes(bytes.Length), .. bytes];
    }

    private async Task ConnectApplication(SocketChannel channel, Target target)
    {
        LinkedListNode<IDisposable>? place = null;
        try
        {
            if (Interlocked.Increment(ref _applications) > MaxApplications)
                throw new PeerRefusedException($"{MaxApplications} applications are connected already (3/4 of max-callers)");
            if (!target.AdmitsApplications) throw new PeerRefusedException("it acts as a node, and has no node certificate");
            place = _pendingLogins.Add(channel);
            var connection = Open(channel, target.Room);
            connection.RestrictUntilLogin(() => _pendingLogins.Remove(place));
            target.Called(connection);
            await connection.Closed.ConfigureAwait(false);
        }
        finally
        {
            channel.Dispose();
            if (place is not null) _pendingLogins.Remove(place);
            Interlocked.Decrement(ref _applications);
        }
    }

    private DirectConnection Open(SocketChannel channel, int room)
    {
        var connection = new DirectConnection(channel, settings, room);
        _open[connection] = 0;
        _ = connection.Closed.ContinueWith(_ => _open.TryRemove(connection, out byte _), TaskScheduler.Default);
        if (_isShut) connection.End();
        return connection;
    }

    private sealed record Target(int Room, Action<DirectConnection> Called, bool AdmitsApplications);
}

/// <summary>The result of a connection attempt.</summary>
/// <param name="DirectConnection">The established connection, or null on failure.</param>
/// <param name="Unsupported">Whether the peer listens but does not support such connections, as with Akka.NET's own
/// transport.</param>
/// <param name="Reason">A description of the failure.</param>
internal readonly record struct ConnectResult(DirectConnection? DirectConnection, bool Unsupported, string Reason);
