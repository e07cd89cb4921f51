using Akka.Actor;
using Akka.Event;
using KvStore.Client.Connection;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clients;
using KvStore.Node.Clocks;
using KvStore.Node.Feeds;
using KvStore.Node.Membership;
using KvStore.Node.Overload;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Node;

/// <summary>
/// The listener for .NET clients. Our client opens a direct connection and names the node and cluster that it expects, so a node
/// of another cluster does not accept it. Other programs reach the coordinator through the receptionist, if the actor system is
/// clustered. Each of them has a login. The client in the node's own actor system needs no connection, and is trusted.
/// </summary>
internal static class ClientListener
{
    /// <summary>The send buffer limit for a slow client, in bytes: two replies of the maximum size.</summary>
    private const int BufferBytes = 64 << 20;

    /// <summary>
    /// How long a retired connection stays open for the replies to requests that the client has already sent. It is the client's
    /// default request timeout, so that a slow request does not lose its reply.
    /// </summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(5);

    public static void Open(ActorSystem system, NodeSupervisorActor.Started parts, NodeContext node)
    {
        var coordinators = parts.Coordinators;
        var coordinator = coordinators.Actors[0];
        var cluster = node.Ring.Value!.Cluster;
        var connections = SystemRuntime.Of(system).Connections;
        var failures = PortFailures.Get(system);
        var sender = ClientSender.Of(system, coordinators.Address, node.Admission, node.RequestMemory);
        var ports = node.Requests.Ports;
        var tableService = new TableService(parts.Tables, waitsForIndexes: false);
        var tables = new ClientTables(tableService, sender, node.Admission, node.Accounts.Audit);
        var operations = new ClientFeeds(parts.Feeds, sender, tables);
        var admission = node.Clients = new ClientLogins(node.Accounts, coordinator, NewQueue, operations, ports, node.Settings);
        ExpireUnanswered(system, ports);
        var clock = NodeClock.Get(system);
        InProcessNode.Of(system).Clock = () => clock.Now;
        ServeOwnClient(system, node, new ClientSession(NewQueue(), operations, ports, guard: null));
        if (connections is null && !system.Settings.HasCluster) return;
        var stopped = coordinator.WatchAsync();
        var text = new TextRequests(system) { Denials = ports.ClientKeys };
        var service = new ClusterClientService(coordinator, cluster, admission, text);
        if (system.Settings.HasCluster) Receptionist.Offer(system, service.Address, stopped);
        if (connections is null) return;
        var log = Logging.GetLogger(system, typeof(ClientListener));
        Answer(ClientHandshake.ForRing, connection => Serve(connection, message => message is ClientProtocol.GetRing));
        Answer(ClientHandshake.For(cluster, node.Settings.Id), connection => Serve(connection, IsRequest));
        Answer(ClientHandshake.ForAnyNodeOf(cluster), connection => Serve(connection, IsRequest, tellsId: true));
        Answer(Connector.ForAssociations, connection => new ApplicationClient(connection, admission, service).Run(system));
        SocketTransport.Of(system)?.Tls?.AdmitsApplications = true;

        ClientQueue NewQueue() => new(sender, node.Admission, failures.Queue);

        // The transport outlives an embedded node. Closing the connection makes the client turn to another node without waiting
        // for a timeout.
        void Answer(string name, Func<DirectConnection, Task> serve) => connections.Answer(
            name, BufferBytes, connection => _ = EndWithNode(connection, serve), admitsApplications: true);

        async Task EndWithNode(DirectConnection connection, Func<DirectConnection, Task> serve)
        {
            connection.OnFailure = failure => failures.Report(PortFailures.Client, failure);
            var serving = serve(connection);
            await Task.WhenAny(serving, stopped);
            if (serving.Exception?.InnerException is { } failure && !Disconnects.Include(failure)) connection.Fail(failure);
            connection.End();
        }

        async Task Serve(DirectConnection connection, Func<IWireMessage, bool> accepts, bool tellsId = false)
        {
            if (await admission.LogIn(connection) is not { } session) return;
            if (tellsId) connection.Send(WireCodec.EncodeNumbered(new ClientConnectionProtocol.ServedBy(node.Settings.Id)));
            await using var revocation =
                session.Revoked.Register(() => Retire(connection, ClientGuard.Revoked, system.Scheduler));
            connection.Channel.OnDrain = () => Retire(connection, "The node's certificate has been renewed.", system.Scheduler);
            var client = new ClientConnection(
                connection, session, accepts, system.Scheduler, () => node.HealthForClients, node.RequestMemory, log);
            await client.Read();
        }
    }

    private static bool IsRequest(IWireMessage message) =>
        message is ClientProtocol.GetRing or ClientProtocol.IClientRequest or ClientProtocol.ChangeBucket
            or AnnouncementProtocol.Watch;

    private static void ServeOwnClient(ActorSystem system, NodeContext node, ClientSession session)
    {
        InProcessNode.Of(system).Register(new InProcessNode.Endpoint(node.Settings.Id, Connect, node.Settings.Shards));

        InProcessNode.Send Connect(IActorRef client)
        {
            var channel = new ActorChannel(client, sender: client);
            return (request, startBy) => SendLocally(request, startBy, channel);
        }

        void SendLocally(IWireMessage request, TimeSpan? startBy, ActorChannel channel)
        {
            // A copy, because the request refers to the application's buffers, which the node would keep.
            var bytes = WireCodec.EncodeNumbered(request);
            request = WireCodec.DecodeNumbered(bytes);
            var now = system.Scheduler.MonotonicClock;
            if (startBy is not { } deadline) session.Submit(request, channel);
            else if (now < deadline) session.Submit(ClientDeadline.Apply(request, deadline, now), channel);
            else
            {
                session.CountExpired(request);
                channel.Deliver(new ClientConnectionProtocol.Expired(WireCodec.RequestOf(bytes), now));
            }
        }
    }

    /// <summary>A request whose actor has failed gets no reply. It has failed once the longest timeout has passed.</summary>
    private static void ExpireUnanswered(ActorSystem system, PortRequests ports) =>
        system.Scheduler.Advanced.ScheduleRepeatedly(WireLimits.MaxBudget, WireLimits.MaxBudget, () =>
        {
            ports.ClientKeys.ExpireUnanswered();
            ports.ClientTables.ExpireUnanswered();
            ports.ClientJournals.ExpireUnanswered();
        });

    /// <summary>Tells the client to reconnect first, so that a new password or certificate fails no request.</summary>
    private static void Retire(DirectConnection connection, string reason, IScheduler time)
    {
        connection.Send(WireCodec.EncodeNumbered(new ClientConnectionProtocol.LoginRefused(IsTemporary: true, reason)));
        time.Advanced.ScheduleOnce(DrainTime, connection.End);
    }
}
