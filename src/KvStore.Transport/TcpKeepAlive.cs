using System.Net.Sockets;

namespace KvStore.Transport;

/// <summary>
/// Makes the kernel close a connection whose peer has vanished. As in Redis, it sends three probes after an idle time, and gives
/// up after twice that time.
/// </summary>
internal static class TcpKeepAlive
{
    public const string Setting = "kv-store.listeners.tcp-keepalive";

    /// <summary>Linux accepts at most 32,767 seconds.</summary>
    public static readonly TimeSpan Default = TimeSpan.FromMinutes(5), Max = TimeSpan.FromHours(9);

    private const int Probes = 3;

    /// <summary>Enables the probes, unless the idle time is zero. It is rounded up to seconds.</summary>
    public static void Apply(Socket socket, TimeSpan idle)
    {
        if (idle <= TimeSpan.Zero) return;
        var seconds = (int)Math.Ceiling(Math.Min(idle.TotalSeconds, Max.TotalSeconds));
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / Probes));
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The peer has already left, or the system lacks an option and uses its own default.
        }
    }
}
