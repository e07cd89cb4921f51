using System.Collections.Immutable;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Measures for how long each member has been <em>absent</em>: suspected by this node and by a majority. Owned by the ring owner;
/// not thread-safe.
/// <para>Invariant: a time covers only a period that this node has observed throughout, under one coordinator.</para>
/// </summary>
internal sealed class Absences
{
    /// <summary>After a longer pause of this node, a member may have been back unnoticed.</summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(5);

    private Dictionary<NodeId, TimeSpan> _since = [];
    private NodeId _coordinator;
    private TimeSpan _now;

    /// <summary>Returns the absent members. The last heartbeat of an unreachable node is stale, and does not count.</summary>
    public static ImmutableHashSet<NodeId> Find(Ring ring, Reachability own, IEnumerable<Heartbeat> heartbeats)
    {
        if (own.Unreachable.IsEmpty) return [];
        var witnesses = heartbeats.Where(beat => own.IsReachable(beat.Node) && !ring.IsLost(beat.Node)).ToList();
        return [.. own.Unreachable.Where(node => witnesses.Count(beat => beat.Suspects.Contains(node)) >= ring.Majority)];
    }

    public void OnTick(IEnumerable<NodeId> absent, NodeId coordinator, TimeSpan now)
    {
        if (coordinator != _coordinator || now - _now > LongestGap) _since.Clear();
        _coordinator = coordinator;
        _now = now;
        _since = absent.ToDictionary(node => node, node => _since.GetValueOrDefault(node, now));
    }

    /// <summary>Returns null for a member that is not absent.</summary>
    public TimeSpan? Of(NodeId node) => _since.TryGetValue(node, out var since) ? _now - since : null;
}
