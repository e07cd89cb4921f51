using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Gossip;

/// <summary>
/// A snapshot of the nodes that this node considers reachable. It determines fallbacks and the order of requests, but never
/// changes ownership. Immutable and thread-safe.
/// </summary>
/// <param name="Version">Incremented with each change.</param>
/// <param name="Unreachable">The suspected nodes. All others are assumed to be reachable.</param>
internal sealed record Reachability(ulong Version, ImmutableHashSet<NodeId> Unreachable)
{
    /// <summary>The state in which no node is suspected.</summary>
    public static readonly Reachability All = new(0, []);

    public bool IsReachable(NodeId node) => !Unreachable.Contains(node);
}
