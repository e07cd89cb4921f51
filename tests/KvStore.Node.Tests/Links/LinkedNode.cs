using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>
/// The minimum of a node that a link needs: an actor system on a port, and replicas that reply to every request.
/// </summary>
internal sealed class LinkedNode : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = HangGuard.Timeout;

    public static readonly LinkOptions Options = new() { GreetEvery = TimeSpan.FromMilliseconds(200) };

    private static readonly LinkOptions PatientOptions =
        Options with { GreetingsToHangUp = (int)(Timeout / Options.GreetEvery) };

    private readonly NodeId _id;
    private readonly uint _start;
    private readonly Channel<object> _toGossip = Channel.CreateUnbounded<object>();
    private IActorRef? _link;

    /// <param name="number">The node's number.</param>
    /// <param name="settings">Settings in addition to the port.</param>
    /// <param name="port">The port; 0 for any.</param>
    /// <param name="start">The node's start count.</param>
    public LinkedNode(ulong number, string settings = "", int port = 0, uint start = 1)
    {
        if (port == 0) port = FreePorts.Next();
        _id = new NodeId(1, number);
        _start = start;
        System = TestNodes.NewSystem("kv", ConfigurationFactory.ParseString(settings).WithFallback(
            ConfigurationFactory.ParseString($$"""
            akka {
              actor.provider = remote
              remote { retry-gate-closed-for = 200ms, dot-netty.tcp.port = {{port}} }
            }
            """)).WithFallback(ConfigurationFiles.Reference));
    }

    public ActorSystem System { get; }

    public Address Address => ((ExtendedActorSystem)System).Provider.DefaultAddress;

    /// <summary>The receiver of client requests, for links that are created later.</summary>
    public IActorRef? Coordinator { get; set; }

    /// <summary>Whether links wait out a pause of the peer. Otherwise two silent seconds fail the requests in flight.</summary>
    public bool IsPatient { get; init; }

    /// <summary>A network whose probes wait out a pause of the peer.</summary>
    public RemotingNetwork PatientNetwork => new(System, PatientOptions);

    public PeerAddress Seen { get; private set; } = null!;

    private PeerIdentity Identity => new(
        new ClusterId(1, 1), _id, DataSet: _id.Low, _start, Process: (_id.Low << 8) + _start, ClusterVersion.Highest,
        Features: 0);

    public async ValueTask DisposeAsync() => await System.Terminate().WaitAsync(Timeout);

    /// <summary>Starts the link to another node at the given address.</summary>
    public void LinkTo(NodeId peer, Address address)
    {
        Seen = new PeerAddress(peer, address);
        var routes = new LinkDispatcher
        {
            Replicas = System.ActorOf(Props.Create(() => new Answering(_id))),
            Coordinator = Coordinator,
            Gossip = System.ActorOf(Props.Create(() => new Listening(_toGossip.Writer))),
        };
        var options = IsPatient ? PatientOptions : Options;
        var props = PeerLinkActor.Props(
            Identity, Seen, options, routes, new LinkCounters(), PatientNetwork, new CurrentRing());
        var kv = System.ActorOf(Props.Create(() => new Parent(props, PeerLinkActor.NameOf(peer))), "kv");
        _link = kv.Ask<IActorRef>("link", Timeout).GetAwaiter().GetResult();
    }

    public void LinkTo(LinkedNode other) => LinkTo(other._id, other.Address);

    /// <summary>Sends a request over the link, and returns the reply.</summary>
    public Task<IWireMessage> Asks() => Asks(new ReplicaProtocol.FenceReplica(new RingEpoch(1, 1), new PartitionId(7)));

    public Task<IWireMessage> Asks(IWireMessage question) => _link!.Ask<IWireMessage>(question, Timeout);

    /// <summary>Retries until the other node replies.</summary>
    public async Task Reaches(LinkedNode other)
    {
        while (await Asks() is not ReplicaProtocol.ReplicaFenced answer || answer.Node != other._id) await Task.Yield();
    }

    /// <summary>Waits until the link has sent this message to this node's gossip.</summary>
    public async Task Hears(object news)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (!news.Equals(await _toGossip.Reader.ReadAsync(timeout.Token)))
        {
        }
    }

    /// <summary>Returns the events of one type that the actor system publishes from now on.</summary>
    public ChannelReader<object> Events<T>()
    {
        var events = Channel.CreateUnbounded<object>();
        System.EventStream.Subscribe(System.ActorOf(Props.Create(() => new Listening(events.Writer))), typeof(T));
        return events.Reader;
    }

    private sealed class Listening : ReceiveActor
    {
        public Listening(ChannelWriter<object> news) => ReceiveAny(message => news.TryWrite(message));
    }

    private sealed class Parent : ReceiveActor
    {
        public Parent(Props link, string name)
        {
            var child = Context.ActorOf(link, name);
            Receive<string>(_ => Sender.Tell(child));
        }
    }

    private sealed class Answering : ReceiveActor
    {
        public Answering(NodeId node) =>
            Receive<ReplicaProtocol.FenceReplica>(
                asked => Sender.Tell(new ReplicaProtocol.ReplicaFenced(node, asked.Partition, asked.Epoch)));
    }
}
