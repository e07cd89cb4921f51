using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace KvStore.TestSupport.InProcess;

/// <summary>Reserves loopback ports for servers that need the number before they start, or restart on it. Thread-safe.</summary>
internal static class FreePorts
{
    private static readonly ConcurrentBag<Socket> Reservations = [];

    /// <summary>
    /// Reserves a port until this process ends. Linux does not assign a bound port to another socket. A server can still bind it
    /// by number, because the reservation does not listen and both set SO_REUSEADDR.
    /// </summary>
    public static int Next()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        Reservations.Add(socket);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Occupies a port. The listener accepts no connection.</summary>
    public static TcpListener Take()
    {
        var listener = new TcpListener(IPAddress.Loopback, Next());
        listener.Start();
        return listener;
    }

    public static int Port(this TcpListener listener) => ((IPEndPoint)listener.LocalEndpoint).Port;
}
