using KvStore.Core.Identity;

namespace KvStore.Core.Membership;

/// <summary>
/// The members that were unreachable a moment ago. A link reconnects before the next heartbeat arrives, so their descriptions may
/// be from before the outage. Owned by the ring owner; not thread-safe.
/// </summary>
internal sealed class Returns
{
    /// <summary>Enough for a node to notice its backlog of hints, and for gossip to spread that.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(8);

    private readonly Dictionary<NodeId, TimeSpan> _lastUnreachable = [];

    public void OnTick(IEnumerable<NodeId> unreachable, TimeSpan now)
    {
        foreach (var node in unreachable) _lastUnreachable[node] = now;
        foreach (var (node, _) in _lastUnreachable.Where(entry => now - entry.Value > Lifetime).ToList())
            _lastUnreachable.Remove(node);
    }

    /// <summary>Also true for a member that is still unreachable.</summary>
    public bool Contains(NodeId node) => _lastUnreachable.ContainsKey(node);
}
