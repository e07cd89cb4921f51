using System.Net;
using System.Net.Sockets;

namespace KvStore.Hosting.Tests;

/// <summary>
/// Finds free loopback ports. They are below the ephemeral range, so that no connection takes one while its host restarts, and
/// below those of the end-to-end tests. Thread-safe.
/// </summary>
internal static class FreePorts
{
    private static int _last = 12_000 + (Environment.ProcessId % 20 * 200);

    public static int Next()
    {
        using var listener = Take();
        return listener.Port();
    }

    /// <summary>Occupies a port. The listener accepts no connection.</summary>
    public static TcpListener Take()
    {
        while (true)
        {
            var listener = new TcpListener(IPAddress.Loopback, Interlocked.Increment(ref _last));
            try
            {
                listener.Start();
                return listener;
            }
            catch (SocketException problem) when (problem.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                listener.Dispose();
            }
        }
    }

    public static int Port(this TcpListener listener) => ((IPEndPoint)listener.LocalEndpoint).Port;
}
