using System.Net.Sockets;

namespace KvStore.Transport.Connections;

/// <summary>Tells the exceptions with which connections normally end from those of bugs.</summary>
internal static class Disconnects
{
    public static bool Include(Exception problem) =>
        problem is IOException or SocketException or ObjectDisposedException or OperationCanceledException;
}
