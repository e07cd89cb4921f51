using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>
/// A set of a few nodes that allocates nothing while it is empty, as it stays in most quorum operations. A mutable field of its
/// operation.
/// </summary>
internal struct NodeSet
{
    private List<NodeId>? _nodes;

    public readonly int Count => _nodes?.Count ?? 0;

    public readonly bool Contains(NodeId node) => _nodes?.Contains(node) == true;

    public readonly int CountAmong(ImmutableArray<NodeId> nodes) => _nodes?.Count(nodes.Contains) ?? 0;

    public void Add(NodeId node)
    {
        if (!Contains(node))
            (_nodes ??= []).Add(node);
    }

    public readonly bool Remove(NodeId node) => _nodes?.Remove(node) == true;

    public void Clear() => _nodes = null;
}
