using System.Net;
using System.Net.Sockets;
using KvStore.Cli.LocalCluster;

namespace KvStore.Cli.Demo;

/// <summary>
/// A cluster layout on free ports. Its TCP ports are unbound while a node starts or is down, so the UDP ports of the same numbers
/// are held as locks against other demos. Not thread-safe.
/// </summary>
internal sealed class PortReservation : IDisposable
{
    /// <summary>These offsets keep all ports far above those of kv up, and below the kernel's ephemeral range.</summary>
    private const int MinOffset = 12_500, MaxOffset = 14_500;

    private const int MaxAttempts = 50;

    private readonly List<Socket> _locks = [];

    private PortReservation(ClusterLayout layout) => Layout = layout;

    public ClusterLayout Layout { get; }

    /// <exception cref="CliException">No free ports were found.</exception>
    public static PortReservation For(int nodes)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var offset = Random.Shared.Next(MinOffset, MaxOffset);
            var reservation = new PortReservation(ClusterLayout.New(nodes, offset, hasTls: false));
            var isReserved = reservation.TryLockPorts();
            if (isReserved) return reservation;
            reservation.Dispose();
        }
        throw new CliException(
            ExitCode.Failed,
            "the demo found no free ports on 127.0.0.1; nothing was started. Check that this user may listen on that address.");
    }

    public void Dispose() => _locks.ForEach(socket => socket.Dispose());

    private static int[] PortsOf(LocalNode node) =>
        [node.RemotingPort, node.RespPort, node.HttpPort, node.ConsolePort, node.DynamoDbPort];

    private bool TryLockPorts()
    {
        var ports = Layout.Nodes.SelectMany(PortsOf).ToList();
        try
        {
            foreach (var port in ports)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
                _locks.Add(socket);
                socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            }
        }
        catch (SocketException)
        {
            return false;
        }
        return ports.All(LocalPorts.IsFree);
    }
}
