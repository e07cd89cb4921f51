using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>A node that consists only of a coordinator, on Akka.NET's own transport, and replies as the spec directs.</summary>
internal sealed class ScriptedNode : IAsyncDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create(
        "kv", ConfigurationFactory.ParseString("""
            akka.remote.dot-netty.tcp { port = 0, transport-class = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote" }
            """).WithFallback(KvClient.Configuration));

    public ScriptedNode() => _system.ActorOf(Props.Create(() => new Parent(this)), "kv");

    public string HostAndPort
    {
        get
        {
            var address = ((ExtendedActorSystem)_system).Provider.DefaultAddress;
            return $"{address.Host}:{address.Port}";
        }
    }

    /// <summary>Produces the reply to a request; null for no reply. Set it before the first request.</summary>
    public Func<IWireMessage, IWireMessage?> Answer { get; set; } = static _ => null;

    /// <summary>The ring that it serves; null for no reply.</summary>
    public Ring? Ring { get; set; }

    public Func<ClientProtocol.GetRing, bool> ServesRing { get; set; } = static _ => true;

    /// <summary>The ids of the requests that it received.</summary>
    public System.Collections.Concurrent.ConcurrentQueue<RequestId> Asked { get; } = new();

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private sealed class Parent : ReceiveActor
    {
        public Parent(ScriptedNode node) => Context.ActorOf(Props.Create(() => new Coordinator(node)), "coordinator");
    }

    private sealed class Coordinator : ReceiveActor
    {
        public Coordinator(ScriptedNode node) => Receive<IWireMessage>(asked =>
        {
            var message = asked is ClientProtocol.Addressed addressed ? WireCodec.DecodeNumbered(addressed.Request) : asked;
            if (message is ClientProtocol.IClientRequest request) node.Asked.Enqueue(request.Request);
            var answer = message is not ClientProtocol.GetRing ask ? node.Answer(message)
                : node.Ring is { } ring && node.ServesRing(ask) ? new ClientProtocol.RingReply(ring)
                : null;
            if (answer is not null) Sender.Tell(answer);
        });
    }
}
