using System.Net;
using System.Net.Sockets;
using KvStore.Ports.Settings;

namespace KvStore.Listeners;

/// <summary>
/// Checks that the listeners' ports are available before anything is changed. The listeners open last, after the node has created
/// its data and contacted other nodes. A port that is taken in between is detected then.
/// </summary>
internal static class ListenerPorts
{
    /// <exception cref="IOException">A port is unavailable; the message says why and what to do.</exception>
    public static void EnsureFree(ListenerSettings listeners)
    {
        Try("Redis", "kv-store.listeners.resp", listeners.Resp.Endpoint);
        Try("HTTP", "kv-store.listeners.http", listeners.Http.Endpoint);
        if (listeners.DynamoDb is { } dynamoDb) Try("DynamoDB", DynamoDbListenerSettings.Section, dynamoDb.Endpoint);
    }

    private static void Try(string listener, string section, IPEndPoint endpoint)
    {
        try
        {
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (endpoint.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            if (OperatingSystem.IsWindows()) socket.ExclusiveAddressUse = true;
            socket.Bind(endpoint);
            socket.Listen();
        }
        catch (SocketException problem)
        {
            throw new IOException(
                $"The {listener} port cannot listen on {endpoint}: {WhyNot(section, problem)} Nothing was started.", problem);
        }
    }

    private static string WhyNot(string section, SocketException problem) => problem.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => "another program uses this port, or the node runs already. "
            + $"Stop that program, or set another port in {section}.port.",
        SocketError.AddressNotAvailable => $"this machine has no such address. Set another one in {section}.host.",
        SocketError.AccessDenied => $"this user may not use the port. Set a port above 1023 in {section}.port.",
        _ => $"{problem.Message}. See {section}.host and port.",
    };
}
