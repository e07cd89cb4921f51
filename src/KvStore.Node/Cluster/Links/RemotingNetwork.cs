using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Node.Actors;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Transport.Loop;
using KvStore.Transport.Members;

namespace KvStore.Node.Links;

/// <summary>
/// The peer network over Akka.Remote and direct connections on the same port. Only our transport can report, close and open
/// connections. With another transport, no address counts as connected and all messages use Akka.Remote.
/// </summary>
internal sealed class RemotingNetwork(ActorSystem system, LinkOptions? options = null, int shards = 1) : IPeerNetwork
{
    /// <summary>Every actor system with remoting has this actor.</summary>
    private const string RemoteWatcher = "/system/remote-watcher";

    private readonly LinkOptions _options = options ?? new LinkOptions();
    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;
    private readonly EventLoop? _loop = EventLoop.Of(system);
    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(RemotingNetwork));

    /// <summary>
    /// The paths that non-members may reach: the receptionist and the coordinator; the links and the ring owner, where a node on
    /// another transport identifies itself; and the remote watcher, for watches on any of these.
    /// </summary>
    private readonly string[] _listeners =
    [
        $"/system/{system.Settings.Config.GetString("akka.cluster.client.receptionist.name", "receptionist")}",
        RemoteWatcher, "/user/kv/coordinator", "/user/kv/ring", "/user/kv/link-",
    ];

    public Address Self => _provider.DefaultAddress;

    /// <summary>
    /// The send buffer limit. A link limits its own in-flight bytes; this is a backstop for when it has reset its count.
    /// </summary>
    private int BufferBytes => (int)Math.Min(2 * _options.MaxBytes, 1 << 30);

    public void Introduce(ClusterId cluster, NodeId node, bool restrictsNonMembers) => SocketTransport.Of(system)?.Introduce(
        cluster.IsNone ? null : new SystemIdentity(cluster.ToString(), node.ToString()), restrictsNonMembers ? _listeners : null);

    public void Admit(Address address) => SocketTransport.Of(system)?.Admit(address);

    public IActorRef At(Address address, string path) => _provider.ResolveActorRef($"{address}{path}");

    public bool IsConnected(Address address) => SocketTransport.Of(system)?.IsConnected(address) == true;

    public void Disconnect(Address address) => SocketTransport.Of(system)?.Disconnect(address);

    public async Task DisconnectIfSilent(Address address)
    {
        if (SocketTransport.Of(system) is { } transport && await transport.DisconnectUnless(address, () => Answers(address)))
            _log.Warning("The system at {Address} is connected and does not answer. A new connection is made", address);
    }

    public void OpenConnection(Address address, string name, IActorRef link)
    {
        if (SocketTransport.Of(system) is { } transport) _ = OpenConnection(transport.Connections, address, name, link);
        else link.Tell(ConnectionEvent.Unsupported.Instance, ActorRefs.NoSender);
    }

    public void Answer(string name, IActorRef link) =>
        SocketTransport.Of(system)?.Connections.Answer(name, BufferBytes, connection =>
        {
            var accepted = new SocketConnection(connection, link, _log, _loop, shards);
            link.Tell(new ConnectionEvent.Accepted(accepted), ActorRefs.NoSender);
            _ = accepted.Read();
        });

    public void Leave(string name) => SocketTransport.Of(system)?.Connections.Leave(name);

    public void TellAfterOthers(IActorRef link, object message) => DeferredTell.Tell(_loop, link, message);

    private async Task<bool> Answers(Address address)
    {
        try
        {
            await At(address, RemoteWatcher)
                .Ask<ActorIdentity>(new Identify(null), _options.GreetingsToHangUp * _options.GreetEvery);
            return true;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private async Task OpenConnection(Connector connections, Address address, string name, IActorRef link)
    {
        var answer = await connections.OpenConnection(address, name, BufferBytes);
        if (answer.DirectConnection is { } connection)
        {
            var connected = new SocketConnection(connection, link, _log, _loop, shards);
            link.Tell(new ConnectionEvent.Connected(connected), ActorRefs.NoSender);
            await connected.Read();
        }
        else
            link.Tell(
                answer.Unsupported ? ConnectionEvent.Unsupported.Instance : new ConnectionEvent.Unreachable(answer.Reason),
                ActorRefs.NoSender);
    }
}
