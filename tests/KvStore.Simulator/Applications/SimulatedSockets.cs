using System.Text;
using Akka.Actor;
using KvStore.Client;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Network;
using KvStore.Simulator.Runtime;
using KvStore.Simulator.Worlds;
using KvStore.Transport;
using KvStore.Transport.Connections;

namespace KvStore.Simulator.Applications;

/// <summary>
/// One process's sockets for .NET clients. Everything above them is the product's: the connector, the framing, the node's
/// listener and the client's routes.
/// </summary>
internal sealed class SimulatedSockets
{
    private const string Port = "clients";

    /// <summary>The connector's timeouts run in real time. The simulated network has its own for connecting.</summary>
    private static readonly TransportSettings Settings =
        TransportSettings.Read(KvClient.Configuration.GetConfig("akka.remote.dot-netty.tcp"), KvClient.Configuration) with
        {
            ConnectWithin = Timeout.InfiniteTimeSpan, FlushWithin = Timeout.InfiniteTimeSpan,
        };

    private readonly Dictionary<ConnectionEndpoint, SimulatedStream> _streams = new(ReferenceEqualityComparer.Instance);
    private readonly SimulatedNetwork _network;
    private readonly SimulatedProcess _process;
    private readonly Connector _connector;

    private SimulatedSockets(SimulatedNetwork network, SimulatedProcess process)
    {
        _network = network;
        _process = process;
        _connector = new Connector(Settings, Connect, (_, problem) => problem.Message);
    }

    /// <summary>Gives a process's actor system its sockets and timers.</summary>
    public static void Install(World world, SimulatedProcess process)
    {
        var sockets = new SimulatedSockets(world.Network, process);
        new SystemRuntime(new SimulatedTime(process), sockets._connector).Install(process.System!);
        world.Network.Connections.Answer(process, Port, new Events(sockets, opened: null));
    }

    private Task<SocketChannel> Connect(Address address)
    {
        var opened = new TaskCompletionSource<SocketChannel>();
        _network.OpenConnection(_process, address, Port, new Events(this, opened));
        return opened.Task;
    }

    private SocketChannel Open(ConnectionEndpoint end, ReadOnlySpan<byte> received)
    {
        var stream = _streams[end] = new SimulatedStream(end, new SimulationRandom(_process.Random.NextUInt64()));
        stream.OnReceived(received);
        return stream.OpenChannel();
    }

    /// <summary>The first segment of an inbound connection begins with the preamble and the name of its target.</summary>
    private void OnSegment(ConnectionEndpoint end, ReadOnlySpan<byte> bytes)
    {
        if (_streams.TryGetValue(end, out var stream))
        {
            stream.OnReceived(bytes);
            return;
        }
        var start = Connector.Preamble.Length + sizeof(int);
        var name = bytes.Slice(start, BitConverter.ToInt32(bytes[Connector.Preamble.Length..]));
        _ = _connector.Connect(Open(end, bytes[(start + name.Length)..]), Encoding.UTF8.GetString(name));
    }

    /// <summary>Receives the events of one outbound connection, or of all inbound ones.</summary>
    private sealed class Events(SimulatedSockets sockets, TaskCompletionSource<SocketChannel>? opened) : MinimalActorRef
    {
        public override ActorPath Path => Provider.RootPath / Port;

        public override IActorRefProvider Provider => ((ExtendedActorSystem)sockets._process.System!).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            switch (message)
            {
                case ConnectionEvent.Connected { DirectConnection: ConnectionEndpoint end }:
                    // The peer's process has accepted the connection, which stands for its echo of the preamble.
                    opened!.TrySetResult(sockets.Open(end, Connector.Preamble));
                    break;
                case ConnectionMessage segment:
                    sockets.OnSegment((ConnectionEndpoint)segment.Connection, SimulatedStream.BytesOf(segment.Content));
                    break;
                case ConnectionEvent.Lost { DirectConnection: ConnectionEndpoint end }
                    when sockets._streams.Remove(end, out var stream):
                    stream.OnEnd();
                    break;
                case ConnectionEvent.Lost or ConnectionEvent.Unreachable:
                    opened?.TrySetException(new IOException("The connection could not be opened."));
                    break;
            }
        }
    }
}
