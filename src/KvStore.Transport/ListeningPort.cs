using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote;

namespace KvStore.Transport;

/// <summary>
/// Binds and serves the listening socket. The port is exclusive: a second system on the same port fails to start.
/// </summary>
internal static class ListeningPort
{
    /// <summary>
    /// The pause after a failed accept. The usual cause is a lack of file descriptors, which ends when other connections close.
    /// </summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Binds the port to reserve it. Connections are refused until <see cref="Open"/>.</summary>
    /// <exception cref="RemoteTransportException">The port cannot be bound; the message says why and what to do.</exception>
    public static Socket Keep(IPEndPoint endpoint, ActorSystem? system = null)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endpoint.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            // Other platforms are exclusive by default, and there the option would block a port whose connections have just
            // closed.
            if (OperatingSystem.IsWindows()) socket.ExclusiveAddressUse = true;
            socket.Bind(endpoint);
            return socket;
        }
        catch (SocketException problem)
        {
            socket.Dispose();
            throw CannotListen(endpoint, problem, system);
        }
    }

    /// <exception cref="RemoteTransportException">Another process listens on the port despite the reservation.</exception>
    public static void Open(Socket port, int backlog, ActorSystem? system = null)
    {
        var endpoint = (IPEndPoint)port.LocalEndPoint!;
        try
        {
            port.Listen(backlog);
        }
        catch (SocketException problem)
        {
            port.Dispose();
            throw CannotListen(endpoint, problem, system);
        }
    }

    /// <summary>
    /// Accepts connections until cancelled. A failed accept does not end the loop; meanwhile new connections wait, or the
    /// operating system refuses them.
    /// </summary>
    /// <param name="accept">Accepts the next connection.</param>
    /// <param name="take">Handles an accepted socket.</param>
    /// <param name="failed">Called for each failure.</param>
    /// <param name="stopping">Ends the loop.</param>
    public static async Task Serve(
        Func<CancellationToken, ValueTask<Socket>> accept, Action<Socket> take, Action<SocketException> failed,
        CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                take(await accept(stopping).ConfigureAwait(false));
            }
            catch (SocketException problem) when (!stopping.IsCancellationRequested)
            {
                failed(problem);
                await Task.Delay(Pause, stopping).ContinueWith(_ => { }, TaskScheduler.Default).ConfigureAwait(false);
            }
            catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException or SocketException)
            {
                return;
            }
        }
    }

    /// <summary>If there is an actor system, the message names the options of its host.</summary>
    private static RemoteTransportException CannotListen(IPEndPoint endpoint, SocketException problem, ActorSystem? system)
    {
        var message = $"{WhyNot(endpoint, problem)} Nothing was started.";
        return new RemoteTransportException(system is null ? message : SettingNames.Reword(system, message), problem);
    }

    private static string WhyNot(IPEndPoint endpoint, SocketException problem) => problem.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse =>
            $"Port {endpoint.Port} of {endpoint.Address} is taken: another program uses it, or this one is already running. "
            + "Stop that program, or set another port in akka.remote.dot-netty.tcp.port.",
        SocketError.AddressNotAvailable =>
            $"{endpoint.Address} is not an address of this machine: "
            + "set a local one in akka.remote.dot-netty.tcp.hostname, and the address that peers use in public-hostname.",
        SocketError.AccessDenied =>
            $"This user may not listen on port {endpoint.Port}: set another one in akka.remote.dot-netty.tcp.port.",
        _ => $"{endpoint} cannot be listened on ({problem.Message}): see akka.remote.dot-netty.tcp.hostname and port.",
    };
}
