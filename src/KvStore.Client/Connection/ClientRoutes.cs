using Akka.Actor;
using Akka.Cluster.Tools.Client;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// A client's routes to its contact points and to the members of its ring. A member's route lives as long as the member is in the
/// ring. Owned by the client's actor, and used only from it.
/// </summary>
/// <param name="context">The context of the client's actor.</param>
/// <param name="contacts">The contact points.</param>
/// <param name="local">The node in this actor system, if the client is for that node.</param>
/// <param name="silence">The time without a reply after which a connection is probed.</param>
/// <param name="login">Logs in on each new connection.</param>
internal sealed class ClientRoutes(
    IActorContext context, IReadOnlyList<Address> contacts, InProcessNode? local, TimeSpan silence, ClientLogin login)
{
    private const string Coordinator = "/user/kv/coordinator";

    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(Address Address, NodeId Node), NodeRoute> _nodes = [];
    private readonly Dictionary<Address, NodeRoute> _contacts = [];
    private IActorRef? _clusterClient;
    private TimeSpan _nextSearch;

    /// <summary>
    /// The reason why a login was refused, if no other node is connected or being connected to. Passwords may differ between
    /// nodes for a short time, so one refusal alone decides nothing.
    /// </summary>
    public string? Refusal
    {
        get
        {
            IEnumerable<NodeRoute> routes = _nodes.Count > 0 ? _nodes.Values : _contacts.Values;
            return routes.Any(route => route.IsActive) ? null : routes.Max(route => route.Refusal);
        }
    }

    /// <summary>Null if the client has no direct connections, or belongs to a node, which reaches all members.</summary>
    public ContactFallback? Fallback { get; } = local is null ? NewFallback(context, contacts, login) : null;

    /// <summary>Whether the last attempt to connect to each member has failed.</summary>
    public bool HaveAllFailed => _nodes.Values.All(route => route.Failure is not null);

    /// <summary>Says why the client has no connection to any member. Null if it has one, or knows no reason.</summary>
    public string? WhyUnreachable()
    {
        if (_nodes.Values.Any(route => route.IsConnected || route.UsesRemoting) || local is not null) return null;
        if (_nodes.Values.FirstOrDefault(route => route.Failure is not null) is not { } failed) return null;
        var ofContact = Fallback?.Failure is { } failure ? $" {failure}" : "";
        return $"This client has no connection to any node. It cannot reach the advertised address {failed.Address.Host}:"
            + $"{failed.Address.Port}: {failed.Failure!.TrimEnd('.')}.{ofContact}";
    }

    /// <summary>Requests the ring from every contact point, and returns their addresses.</summary>
    public IReadOnlyList<Address> AskContacts(ClientProtocol.GetRing ask)
    {
        var addresses = local is { Ready.IsCompleted: false } ? [.. contacts.Union(local.Peers())] : contacts;
        foreach (var gone in _contacts.Keys.Except(addresses).ToList())
        {
            _contacts[gone].End();
            _contacts.Remove(gone);
        }
        foreach (var address in addresses)
        {
            if (!_contacts.TryGetValue(address, out var contact)) _contacts[address] = contact = ToContact(address);
            contact.Send(ask);
        }
        return addresses;
    }

    /// <summary>The member may have moved, and all others too. The contact points are resolved at each new connection.</summary>
    public void OnUnreachable(NodeRoute route, RingEpoch known)
    {
        var now = context.System.Scheduler.MonotonicClock;
        if (now < _nextSearch || !_nodes.ContainsValue(route)) return;
        _nextSearch = now + SearchInterval;
        AskContacts(new ClientProtocol.GetRing(known));
    }

    /// <summary>Returns the routes to the members of a ring, and closes those to nodes that have left it.</summary>
    /// <param name="ring">The new ring.</param>
    /// <param name="addressOf">Returns a member's address, or null if it is invalid.</param>
    public IReadOnlyDictionary<NodeId, NodeRoute> Follow(Ring ring, Func<RingMember, Address?> addressOf)
    {
        var places = ring.Members
            .Select(member => (Address: IsLocal(member.Id) ? local!.Address : addressOf(member)!, Node: member.Id))
            .Where(place => place.Address is not null).ToHashSet();
        foreach (var (gone, route) in _nodes.Where(known => !places.Contains(known.Key)).ToList())
        {
            _nodes.Remove(gone);
            route.End();
        }
        foreach (var place in places.Where(place => !_nodes.ContainsKey(place)))
        {
            _nodes[place] = place.Address == local?.Address
                ? ToLocalNode(place.Node)
                : To(place.Address, ClientHandshake.For(ring.Cluster, place.Node), RemotingTo(place.Address, ring.Cluster));
        }
        var members = _nodes.ToDictionary(known => known.Key.Node, known => known.Value);
        Fallback?.Follow(ring.Cluster, members);
        return members;
    }

    /// <summary>Returns the node that has sent a message which did not arrive on a direct connection.</summary>
    public Address AddressOf(IActorRef sender)
    {
        var isFromLocalNode = local is not null && ReferenceEquals(sender, context.Self);
        return isFromLocalNode ? local!.Address : sender.Path.Address;
    }

    public void End()
    {
        foreach (var route in _contacts.Values.Concat(_nodes.Values)) route.End();
        Fallback?.End();
    }

    private static ContactFallback? NewFallback(IActorContext context, IReadOnlyList<Address> contacts, ClientLogin login)
    {
        var runtime = SystemRuntime.Of(context.System);
        if (runtime.Connections is not { } connections) return null;
        var scheduler = context.System.Scheduler;
        return new ContactFallback(
            contacts, new ContactConnector(context.Self, connections, login, runtime.Timers, () => scheduler.MonotonicClock));
    }

    private static IWireMessage AddressedTo(ClusterId cluster, IWireMessage message) =>
        message is ClientProtocol.GetRing ? message : new ClientProtocol.Addressed(cluster, WireCodec.EncodeNumbered(message));

    /// <summary>
    /// Akka.Remote carries no deadline, so the node takes the end of the budget for it. It would date a resent write's first
    /// attempt too late, and accept the word of primaries that have forgotten that attempt.
    /// </summary>
    private static IWireMessage WithoutDeadline(IWireMessage message) =>
        message is ClientProtocol.Put put && put.SinceFirstAttempt > TimeSpan.Zero
            ? put with { SinceFirstAttempt = put.SinceFirstAttempt + put.Budget }
            : message;

    private bool IsLocal(NodeId node) => local is { Ready.IsCompletedSuccessfully: true } && local.Ready.Result.Node == node;

    private Action<IWireMessage> RemotingTo(Address address, ClusterId cluster)
    {
        var remote = ((ExtendedActorSystem)context.System).Provider.ResolveActorRef(address + Coordinator);
        return message => remote.Tell(AddressedTo(cluster, message), context.Self);
    }

    private NodeRoute ToContact(Address address) => address == local?.Address
        ? ToLocalNode(node: null)
        : To(address, ClientHandshake.ForRing, local is null ? AskReceptionists : RemotingTo(address, ClusterId.None));

    private NodeRoute To(Address address, string call, Action<IWireMessage> byRemoting) =>
        To(address, call, SystemRuntime.Of(context.System).Connections, (message, _) => byRemoting(WithoutDeadline(message)));

    /// <summary>The route drops the messages for any other node that once had this address.</summary>
    private NodeRoute ToLocalNode(NodeId? node)
    {
        var client = context.Self;
        InProcessNode.Send? send = null;
        return To(local!.Address, call: "", connections: null, (message, startBy) =>
        {
            var isForThisNode = node is null || IsLocal(node.Value);
            if (!local.Ready.IsCompletedSuccessfully || !isForThisNode) return;
            send ??= local.Ready.Result.Connect(client);
            send(message, startBy);
        });
    }

    private NodeRoute To(Address address, string call, Connector? connections, Action<IWireMessage, TimeSpan?> byActor)
    {
        var scheduler = context.System.Scheduler;
        return new NodeRoute(
            context.Self, address, call, connections, login, new RouteState(silence), () => scheduler.MonotonicClock, byActor);
    }

    /// <summary>
    /// Requests the ring through <c>ClusterClient</c>, for contact points that accept no direct connection. One instance serves
    /// all of them.
    /// </summary>
    private void AskReceptionists(IWireMessage ask)
    {
        _clusterClient ??= context.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(context.System).WithInitialContacts(
            [.. contacts.Select(address => ActorPath.Parse($"{address}/system/receptionist"))])), "cluster-client");
        _clusterClient.Tell(new ClusterClient.Send(Coordinator, ask, localAffinity: true), context.Self);
    }
}
