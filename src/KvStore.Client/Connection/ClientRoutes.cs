using Akka.Actor;
using Akka.Cluster.Tools.Client;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// A client's routes to its contact points and to the members of its ring. A member's route lives as long as the member is in the
/// ring. Owned by the client's actor, and used only from it.
/// </summary>
/// <param name="context">The context of the client's actor.</param>
/// <param name="contacts">The contact points.</param>
/// <param name="silence">The time without a reply after which a connection is probed.</param>
internal sealed class ClientRoutes(IActorContext context, IReadOnlyList<Address> contacts, TimeSpan silence)
{
    private const string Coordinator = "/user/kv/coordinator";

    private readonly Dictionary<(Address Address, NodeId Node), NodeRoute> _nodes = [];
    private readonly List<NodeRoute> _contacts = [];
    private IActorRef? _clusterClient;

    /// <summary>Requests the ring from every contact point.</summary>
    public void AskContacts(ClientProtocol.GetRing ask)
    {
        if (_contacts.Count == 0)
            _contacts.AddRange(contacts.Select(address => To(address, ClientHandshake.ForRing, AskReceptionists)));
        foreach (var contact in _contacts) contact.Tell(ask, context.Self);
    }

    /// <summary>Returns the routes to the members of a ring, and closes those to nodes that have left it.</summary>
    /// <param name="ring">The new ring.</param>
    /// <param name="addressOf">Returns a member's address, or null if it is invalid.</param>
    public IReadOnlyDictionary<NodeId, NodeRoute> Follow(Ring ring, Func<RingMember, Address?> addressOf)
    {
        var places = ring.Members.Select(member => (Address: addressOf(member)!, Node: member.Id))
            .Where(place => place.Address is not null).ToHashSet();
        foreach (var (gone, route) in _nodes.Where(known => !places.Contains(known.Key)).ToList())
        {
            _nodes.Remove(gone);
            route.End();
        }
        foreach (var place in places.Where(place => !_nodes.ContainsKey(place)))
        {
            var remote = ((ExtendedActorSystem)context.System).Provider.ResolveActorRef(place.Address + Coordinator);
            _nodes[place] = To(
                place.Address, ClientHandshake.For(ring.Cluster, place.Node),
                message => remote.Tell(AddressedTo(ring.Cluster, message), context.Self));
        }
        return _nodes.ToDictionary(known => known.Key.Node, known => known.Value);
    }

    public void End()
    {
        foreach (var route in _contacts.Concat(_nodes.Values)) route.End();
    }

    private static IWireMessage AddressedTo(ClusterId cluster, IWireMessage message) =>
        message is ClientProtocol.GetRing ? message : new ClientProtocol.Addressed(cluster, WireCodec.EncodeNumbered(message));

    private NodeRoute To(Address address, string call, Action<IWireMessage> byRemoting)
    {
        var scheduler = context.System.Scheduler;
        return new NodeRoute(
            context.Self, ActorPath.Parse(address + Coordinator), call, SocketTransport.Of(context.System)?.Connections,
            new RouteState(silence), () => scheduler.MonotonicClock, byRemoting);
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
