using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Health;

/// <summary>
/// Decides whether a load balancer should send a node's clients to the other nodes. Owned by one node; not thread-safe.
/// <para>Invariants: (1) a node reports a fault only if the other nodes may have a quorum without it; (2) a node does not wait
/// for peers that have not started yet; (3) a node that is checked regularly reports <see cref="ReadinessFault.CutOff"/> for at
/// most <see cref="MaxCutOff"/>, unless it waits for its peers.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="slowAfter">The delay at which a node is slow. A disk operation hangs if it takes four times as long.</param>
/// <param name="waitsForPeers">See <see cref="StartupCheck.WaitsForPeers"/>.</param>
internal sealed class ReadinessCheck(NodeId self, TimeSpan slowAfter, bool waitsForPeers = false)
{
    /// <summary>
    /// A node cannot tell whether it is cut off or its peers have stopped. In the second case, an orchestrator may be waiting
    /// for this node to be ready before it starts them.
    /// </summary>
    public static readonly TimeSpan MaxCutOff = TimeSpan.FromMinutes(5);

    private (TimeSpan First, TimeSpan Last)? _seenCutOff;

    /// <param name="ring">The current ring.</param>
    /// <param name="conditionOf">Returns the condition of a member, which may be this node.</param>
    /// <param name="own">The state of this node's storage.</param>
    /// <param name="now">The monotonic clock.</param>
    public ReadinessFault Check(Ring ring, Func<NodeId, NodeCondition> conditionOf, StorageHealth own, TimeSpan now)
    {
        var peers = ring.Members.Where(member => member.Id != self).ToLookup(member => conditionOf(member.Id));
        var healthy = peers[NodeCondition.Healthy].Count();
        var needed = UsualQuorum(ring);
        var lost = peers[NodeCondition.Lost];
        if ((1 + healthy + peers[NodeCondition.Slow].Count() < SmallestQuorum(ring) && lost.Count() >= needed)
            || IsSiteAlone(ring, node => conditionOf(node) is NodeCondition.Healthy or NodeCondition.Slow, lost))
            return waitsForPeers || CutOffFor(now) < MaxCutOff ? ReadinessFault.CutOff : ReadinessFault.None;
        _seenCutOff = null;
        // A node with a full disk still serves reads and deletes. Being slow means being much worse than the others.
        return own.Delay >= 4 * slowAfter && !own.IsFull && conditionOf(self) == NodeCondition.Slow && healthy >= needed
            ? ReadinessFault.DiskHangs
            : ReadinessFault.None;
    }

    /// <summary>Whether a node lacks the default bucket's quorums, while the members beyond its reach may have them.</summary>
    public static bool IsIsolated(Ring ring, Func<NodeId, bool> isReachable)
    {
        var reachable = ring.Members.Count(member => isReachable(member.Id));
        var needed = UsualQuorum(ring);
        return (reachable < needed && ring.Voters().Count() - reachable >= needed)
            || IsSiteAlone(ring, isReachable, ring.Members.Where(member => !isReachable(member.Id) && !ring.IsLost(member.Id)));
    }

    /// <summary>Whether the reachable members are in one site, and so cannot write, while the missing ones are in two.</summary>
    private static bool IsSiteAlone(Ring ring, Func<NodeId, bool> isReachable, IEnumerable<RingMember> missing) =>
        ring.HasSites && !SiteRules.SpansSites(ring, ring.Members.Select(member => member.Id).Where(isReachable))
        && SiteRules.SpansSites(ring, missing.Select(member => member.Id));

    private static int UsualQuorum(Ring ring)
    {
        var usual = ring.InForce(ring.Buckets.Find(BucketName.Default)!.Quorum);
        return Math.Max(usual.R, usual.W);
    }

    private static int SmallestQuorum(Ring ring) =>
        ring.Buckets.Definitions.Select(bucket => ring.InForce(bucket.Quorum)).Min(quorum => Math.Min(quorum.R, quorum.W));

    /// <summary>After a long gap between checks the time starts again, because the node may have had a quorum in it.</summary>
    private TimeSpan CutOffFor(TimeSpan now)
    {
        var first = _seenCutOff is { } seen && now - seen.Last < MaxCutOff ? seen.First : now;
        _seenCutOff = (first, now);
        return now - first;
    }
}

/// <summary>The condition of a member, as one node sees it.</summary>
internal enum NodeCondition
{
    Healthy,

    /// <summary>It is reachable, but slow.</summary>
    Slow,

    /// <summary>It is unreachable, and was connected earlier.</summary>
    Lost,

    /// <summary>It has not been connected since this node started.</summary>
    NeverConnected,
}

/// <summary>A fault because of which a load balancer should prefer the other nodes.</summary>
internal enum ReadinessFault
{
    None,

    /// <summary>A disk operation of this node hangs.</summary>
    DiskHangs,

    /// <summary>This node has lost so many peers that it has no quorum in any bucket, or no second site.</summary>
    CutOff,
}
