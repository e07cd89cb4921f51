using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// Lets a client work through its contact points when it cannot reach the addresses that the nodes advertise, as behind a
/// published container port, a tunnel or a load balancer. Any node accepts any request, so one such node is enough. Owned by the
/// client's actor; not thread-safe.
/// <para>Invariants:
/// 1. A connection becomes the route of the node that answers on it, and of no other, so the rules for retries still hold.
/// 2. A member that has answered at its advertised address is always reached there.
/// 3. Until a contact point is in use, no member is out of reach.</para>
/// </summary>
/// <param name="contacts">The contact points.</param>
/// <param name="connector">Opens the connections.</param>
internal sealed class ContactFallback(IReadOnlyList<Address> contacts, ContactConnector connector)
{
    private static readonly ClientProtocol.GetRing AnyRing = new(RingEpoch.None);

    private readonly HashSet<NodeRoute> _reachedDirectly = [];
    private IReadOnlyDictionary<NodeId, NodeRoute> _members = new Dictionary<NodeId, NodeRoute>();
    private ClusterId _cluster;

    /// <summary>Whether a contact point has ever served as a member's route.</summary>
    public bool IsInUse { get; private set; }

    /// <inheritdoc cref="ContactConnector.Failure"/>
    public string? Failure => connector.Failure;

    /// <summary>Whether requests should avoid a member, because the client has no known way to it.</summary>
    public bool IsOutOfReach(NodeId node) => IsInUse && _members.TryGetValue(node, out var route) && !IsReached(route);

    public bool IsContact(Address address) => contacts.Contains(address);

    public void Follow(ClusterId cluster, IReadOnlyDictionary<NodeId, NodeRoute> members)
    {
        _cluster = cluster;
        _members = members;
        _reachedDirectly.IntersectWith(members.Values);
    }

    /// <summary>Records who has sent a ring. An accepted connection proves less: another program may listen there.</summary>
    public void OnRing(Address sender) =>
        _reachedDirectly.UnionWith(_members.Values.Where(route => route.Address == sender && !route.UsesContactPoint));

    /// <summary>Requests the ring from each member that has not been reached, at its advertised address.</summary>
    public void ProbeMembers()
    {
        foreach (var route in _members.Values.Where(route => !IsReached(route))) route.Send(AnyRing);
    }

    /// <summary>Connects to each unused contact point, unless all members have been reached.</summary>
    public void ConnectToContacts()
    {
        if (_members.Values.All(IsReached)) return;
        foreach (var contact in contacts)
        {
            var isTaken = _members.Values.Any(route => route.Address == contact || route.ContactPoint == contact);
            if (!isTaken) connector.Open(contact, _cluster);
        }
    }

    /// <summary>Returns the route that has taken over the connection, or null if none needs it.</summary>
    public NodeRoute? OnOpened(ContactConnector.Opened opened)
    {
        connector.OnOpened(opened);
        if (opened.Connection is not { } connection) return null;
        if (!_members.TryGetValue(opened.Node, out var route) || IsReached(route))
        {
            connection.Abandon();
            return null;
        }
        IsInUse = true;
        route.Adopt(connection, opened.Contact);
        route.Send(AnyRing);
        return route;
    }

    public void End() => connector.End();

    private bool IsReached(NodeRoute route) => route.ContactPoint is not null || _reachedDirectly.Contains(route);
}
