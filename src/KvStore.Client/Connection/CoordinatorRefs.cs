using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Client.Connection;

/// <summary>The coordinators of one ring's members, as references that remain valid after a node restarts. Immutable.</summary>
internal sealed class CoordinatorRefs
{
    private readonly IReadOnlyDictionary<NodeId, NodeRoute> _coordinators;
    private readonly Dictionary<Address, NodeId> _nodes = [];
    private readonly NodeId[] _order;

    /// <param name="ring">The ring.</param>
    /// <param name="coordinators">The coordinators of the members that have a valid address.</param>
    public CoordinatorRefs(Ring ring, IReadOnlyDictionary<NodeId, NodeRoute> coordinators)
    {
        Ring = ring;
        _coordinators = coordinators;
        foreach (var (node, coordinator) in coordinators) _nodes[coordinator.Address] = node;
        _order = [.. _coordinators.Keys.Order()];
    }

    public Ring Ring { get; }

    /// <summary>Returns a member's coordinator, or null if its address is invalid.</summary>
    public NodeRoute? Coordinator(NodeId node) => _coordinators.GetValueOrDefault(node);

    /// <summary>Returns a member's coordinator in round-robin order, or null if all members are skipped.</summary>
    public NodeRoute? Any(ulong rotation, Func<NodeId, bool> skips)
    {
        var nodes = Array.FindAll(_order, node => !skips(node));
        return nodes.Length == 0 ? null : _coordinators[nodes[rotation % (ulong)nodes.Length]];
    }

    public NodeId? NodeAt(Address address) => _nodes.TryGetValue(address, out var node) ? node : null;
}
