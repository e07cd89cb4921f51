using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.TestKit.Xunit2;
using KvStore.Client.Connection;
using KvStore.Client.Requests;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Links;
using KvStore.Node.Memory;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>
/// Tests both ends of a client's connections. Each of three nodes is a real connection handler behind a router that can hold its
/// traffic, with a coordinator that records the writes and confirms them.
/// </summary>
public sealed class FrozenNodeSpec : TestKit, IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly ActorSystem _nodes = ActorSystem.Create("kv", KvClient.Configuration);
    private readonly Dictionary<NodeId, OneWayRouter> _routers = [];
    private readonly ConcurrentQueue<(NodeId Node, ClientProtocol.Put Put)> _started = new();
    private readonly Ring _ring;
    private readonly NodeId _first;

    public FrozenNodeSpec() : base(KvClient.Configuration)
    {
        var port = ((ExtendedActorSystem)_nodes).Provider.DefaultAddress.Port!.Value;
        for (var number = 1; number <= 3; number++) _routers[Rings.Node(number)] = new OneWayRouter(port);
        _ring = Rings.Of(3, [.. _routers.Values.Select(router => $"127.0.0.1:{router.Port}")]);
        _first = _ring.PreferenceList(Rings.SomeKey, 3).Primaries[0];
        foreach (var node in _routers.Keys)
        {
            var coordinator = _nodes.ActorOf(Props.Create(() => new Coordinator(node, _ring, _started)));
            SocketTransport.Of(_nodes)!.Connections.Answer(
                ClientHandshake.For(Rings.Cluster, node), 1 << 20, connection => _ = new ClientConnection(
                    connection, coordinator, static _ => true, _nodes.Scheduler, static () => default,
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
    public async Task A_write_that_waited_at_a_frozen_node_never_starts_there()
    {
        var client = Client(ClusterVersion.V4, attemptTimeout: TimeSpan.FromSeconds(1));
        await UntilFirstServes(client);
        _routers[_first].Pause();

        var result = await Write(client, "abandoned");
        _routers[_first].Resume();

        Assert.Equal(WriteStatus.Done, result.Status);
        // The connection keeps the order, so the node has read the abandoned write by then.
        await UntilFirstServes(client);
        Assert.DoesNotContain(_first, NodesThatStarted("abandoned"));
    }

    [Fact]
    public async Task A_write_for_a_node_that_froze_before_the_first_message_moves_without_a_timeout()
    {
        _routers[_first].Pause();
        var client = Client(ClusterVersion.V4, attemptTimeout: Patience);

        Assert.Equal(WriteStatus.Done, (await Write(client, "first")).Status);

        Assert.NotEqual(_first, Assert.Single(NodesThatStarted("first")));
        Assert.Equal(1, (await Write(client, "second")).Attempts);
    }

    [Theory]
    [InlineData(ClusterVersion.Lowest, false)]
    [InlineData(ClusterVersion.V4, true)]
    public async Task Requests_have_deadlines_only_from_cluster_version_4(int version, bool hasDeadline)
    {
        Assert.Equal(WriteStatus.Done, (await Write(Client(version, attemptTimeout: Patience), "v")).Status);

        Assert.Equal(hasDeadline, Assert.Single(_started).Put.StartBy is not null);
    }

    private static Task<WriteResult> Write(IActorRef client, string value) => client.Ask<WriteResult>(
        new WriteCall(Rings.SomeKey, System.Text.Encoding.UTF8.GetBytes(value), PutOptions.Default, Patience)
        {
            Mode = WriteMode.Overwrite,
        });

    private IEnumerable<NodeId> NodesThatStarted(string value) => _started
        .Where(write => System.Text.Encoding.UTF8.GetString(write.Put.Value!.Value.Span) == value).Select(write => write.Node);

    private Task UntilFirstServes(IActorRef client)
    {
        var value = $"marker {_started.Count}";
        return AwaitAssertAsync(
            async () =>
            {
                await Write(client, value);
                Assert.Contains(_first, NodesThatStarted(value));
            },
            Patience);
    }

    private IActorRef Client(int version, TimeSpan attemptTimeout)
    {
        var options = SmallCluster.WithLongTimeouts with { AttemptTimeout = attemptTimeout };
        var client = Sys.ActorOf(ClientActor.Props(options, [Address.Parse($"akka.tcp://kv@{_ring.Members[0].Address}")]));
        client.Tell(new ClientProtocol.RingReply(
            new Ring(_ring.Cluster, _ring.Epoch.Next(), _ring.Replicas, _ring.Members, _ring.Owners) { Level = version }));
        return client;
    }

    private sealed class Coordinator : ReceiveActor
    {
        public Coordinator(NodeId node, Ring ring, ConcurrentQueue<(NodeId, ClientProtocol.Put)> started)
        {
            Receive<ClientProtocol.GetRing>(_ => Sender.Tell(new ClientProtocol.RingReply(ring)));
            Receive<ClientProtocol.Put>(put =>
            {
                started.Enqueue((node, put));
                Sender.Tell(
                    new ClientProtocol.PutDone(put.Request, RequestResult.Done, PutReason.None, Refusal.None, default, null));
            });
        }
    }
}
