using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.TestKit.Xunit2;
using KvStore.Client.Connection;
using KvStore.Client.Requests;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Transport;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>
/// Tests both ends of a client's connections. Each of three nodes is a real connection handler behind its own router,
/// with a coordinator that records the writes and confirms them.
/// </summary>
public sealed class ConnectionDeadlinesSpec : TestKit, IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly ActorSystem _nodes = ActorSystem.Create("kv", KvClient.Configuration);
    private readonly Dictionary<NodeId, OneWayRouter> _routers = [];
    private readonly ConcurrentQueue<ClientProtocol.Put> _started = new();
    private readonly Ring _ring;

    public ConnectionDeadlinesSpec() : base(KvClient.Configuration)
    {
        var port = ((ExtendedActorSystem)_nodes).Provider.DefaultAddress.Port!.Value;
        for (var number = 1; number <= 3; number++) _routers[Rings.Node(number)] = new OneWayRouter(port);
        _ring = Rings.Of(3, [.. _routers.Values.Select(router => $"127.0.0.1:{router.Port}")]);
        foreach (var node in _routers.Keys)
        {
            var coordinator = _nodes.ActorOf(Props.Create(() => new Coordinator(_ring, _started)));
            var work = ThreadPoolQueue.Instance;
            var gate = new AdmissionGate(_nodes.Scheduler, TimeSpan.FromMinutes(1), ceiling: 0);
            var sender = ClientSender.Of(_nodes, coordinator, gate, RequestMemory.Unlimited());
            var session = new ClientSession(new ClientQueue(sender, gate, work), operations: null!, new(), null);
            SocketTransport.Of(_nodes)!.Connections.Answer(
                ClientHandshake.For(Rings.Cluster, node), 1 << 20, connection => _ = new ClientConnection(
                    connection, session, static _ => true, _nodes.Scheduler, static () => default,
                    new RequestMemory(1 << 20), NoLogger.Instance).Read());
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var router in _routers.Values) await router.DisposeAsync();
        await _nodes.Terminate();
    }

    [Fact]
    public async Task A_request_has_a_deadline()
    {
        Assert.Equal(WriteStatus.Done, (await Write(Client(), "v")).Status);

        Assert.NotNull(Assert.Single(_started).StartBy);
    }

    private static Task<WriteResult> Write(IActorRef client, string value) => client.Call<WriteResult>(
        new WriteCall(Rings.SomeKey, System.Text.Encoding.UTF8.GetBytes(value), PutOptions.Default, Patience)
        {
            Mode = WriteMode.Overwrite,
        });

    private IActorRef Client()
    {
        var options = SmallCluster.WithLongTimeouts with { AttemptTimeout = Patience };
        var client = Sys.ActorOf(ClientActor.Props(options, [Address.Parse($"akka.tcp://kv@{_ring.Members[0].Address}")]));
        client.Tell(new ClientProtocol.RingReply(_ring));
        return client;
    }

    private sealed class Coordinator : ReceiveActor
    {
        public Coordinator(Ring ring, ConcurrentQueue<ClientProtocol.Put> started)
        {
            Receive<ClientProtocol.GetRing>(_ => Sender.Tell(new ClientProtocol.RingReply(ring)));
            Receive<ClientProtocol.Put>(put =>
            {
                started.Enqueue(put);
                Sender.Tell(
                    new ClientProtocol.PutDone(put.Request, RequestResult.Done, PutReason.None, Refusal.None, default, null));
            });
        }
    }
}
