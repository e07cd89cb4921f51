using System.Collections.Immutable;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;

namespace KvStore.Node.Gossip;

/// <summary>
/// This node's local view of which nodes are reachable. Only the gossip actor writes it; any thread may read it. The view is
/// replaced atomically.
/// </summary>
internal sealed class CurrentReachability
{
    private volatile Reachability _current = Reachability.All;
    private volatile ImmutableHashSet<NodeId> _absent = [];

    public Reachability Opinion => _current;

    /// <summary>The members that a majority suspected at the last heartbeat.</summary>
    internal ImmutableHashSet<NodeId> Absent
    {
        get => _absent;
        set => _absent = value;
    }

    /// <summary>Whether the failure detector considers a node alive. Its link may still be closed.</summary>
    public bool IsReachable(NodeId node) => IsUnsuspected(node);

    /// <summary>The same as <see cref="IsReachable"/>, whose name is public and elsewhere also implies an open link.</summary>
    internal bool IsUnsuspected(NodeId node) => _current.IsReachable(node);

    internal void Publish(Reachability opinion) => _current = opinion;
}
