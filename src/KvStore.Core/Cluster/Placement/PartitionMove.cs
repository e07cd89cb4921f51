using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The change of one partition's primaries between a ring's owners and its next owners.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Old">Its primaries before the move.</param>
/// <param name="New">Its primaries after the move.</param>
/// <param name="Fills">One fill for each added primary of any bucket. If the number of primaries shrinks, also one for each that
/// stays.</param>
/// <param name="Bytes">The estimated number of bytes to copy; 0 if the planner had no estimate.</param>
internal sealed record PartitionMove(
    PartitionId Partition,
    ImmutableArray<NodeId> Old,
    ImmutableArray<NodeId> New,
    ImmutableArray<ReplicaFill> Fills,
    long Bytes)
{
    /// <summary>Whether the sources of a fill might lack acknowledged writes.</summary>
    public bool IsAtRisk => Fills.Any(fill => !fill.IsComplete);

    /// <summary>Returns a partition's move in a changing ring, or null if the primaries of all buckets stay the same.</summary>
    public static PartitionMove? Of(Ring ring, PartitionId partition, long bytes = 0)
    {
        var old = FirstOf(ring.OldOrder(partition), ring.Replicas);
        var next = FirstOf(ring.NewOrder(partition), ring.Replicas);
        var planned = FillsOf(ring, old, next);
        foreach (var n in PrefixLengths(ring))
        {
            if (FillsOf(ring, FirstOf(old, n), FirstOf(next, n)) is { } ofPrefix)
                planned = (planned ?? []).Concat(ofPrefix.Select(fill => fill.IsComplete ? fill : FromSurvivors(fill)));
        }

        if (planned is null)
            return null;
        var fills = planned
            .GroupBy(fill => fill.Receiver)
            .Select(same => same.First() with { Sources = [.. same.SelectMany(fill => fill.Sources).Distinct()] })
            .Where(fill => !fill.Sources.IsEmpty || !fill.IsComplete)
            .ToImmutableArray();
        return new PartitionMove(partition, old, next, fills, bytes * fills.Sum(fill => fill.Sources.Length));

        // Anti-entropy and earlier moves copy all buckets to all primaries. A plan's risk is that of the ring's N only.
        ReplicaFill FromSurvivors(ReplicaFill fill) =>
            fill with { Sources = old.Remove(fill.Receiver).RemoveAll(ring.IsLost), IsComplete = true };
    }

    /// <summary>
    /// Returns each N below the ring's that a quorum bucket has. Such a bucket uses a prefix of the primaries, which needs its
    /// own fills. The result can only grow during a ring change, so the planned sources remain.
    /// </summary>
    public static IEnumerable<int> PrefixLengths(Ring ring) =>
        ring.Buckets.Definitions.Select(ring.CopiesOf).Where(n => n < ring.Replicas).Distinct().Order();

    /// <summary>Returns the fills from one set of primaries to another, or null if the sets are equal.</summary>
    private static IEnumerable<ReplicaFill>? FillsOf(Ring ring, ImmutableArray<NodeId> old, ImmutableArray<NodeId> next)
    {
        var gained = next.RemoveRange(old);
        var lost = old.RemoveRange(next);
        if (gained.IsEmpty && lost.IsEmpty)
            return null;
        // A lost member cannot take over a copy, so that copy goes to all surviving new primaries.
        gained = gained.RemoveAll(ring.IsLost);
        // Sites may be turned off during a change, which must not change the pairs.
        if (ring.ChosenSites is not null)
        {
            var gainedByRack = ByRack(ring, gained, lost);
            lost = ByRack(ring, lost, gained);
            gained = gainedByRack;
        }

        ImmutableArray<NodeId> givenUp =
            [.. lost.Where((node, slot) => slot >= gained.Length || MayCollapse(ring, node, gained[slot], next))];
        var receivers = givenUp.IsEmpty ? gained : gained.AddRange(next.RemoveRange(gained).RemoveAll(ring.IsLost));
        return receivers.Select((receiver, slot) =>
            FillOf(ring, receiver, slot < gained.Length && slot < lost.Length ? lost[slot] : NodeId.None, old, givenUp));
    }

    /// <summary>Orders one side of a move, so that a copy stays in its site where it can.</summary>
    private static ImmutableArray<NodeId> ByRack(Ring ring, ImmutableArray<NodeId> nodes, ImmutableArray<NodeId> others)
    {
        return [.. nodes.OrderBy(node => !others.Select(RackOf).Contains(RackOf(node))).ThenBy(RackOf, StringComparer.Ordinal)];

        string RackOf(NodeId node) => ring.Member(node)!.Rack;
    }

    /// <summary>
    /// Whether a copy moves to a site that has another primary, which may hold the only other copy of a write. It is then
    /// copied to all primaries.
    /// </summary>
    private static bool MayCollapse(Ring ring, NodeId from, NodeId to, ImmutableArray<NodeId> next) =>
        ring.SiteOf(from) != ring.SiteOf(to) && next.Count(node => ring.SiteOf(node) == ring.SiteOf(to)) > 1;

    /// <summary>
    /// Chooses the sources for one receiver. If the number of copies shrinks, the departing primaries without a successor are
    /// copied to all remaining ones, which may have missed writes that the departing ones acknowledged.
    /// </summary>
    private static ReplicaFill FillOf(
        Ring ring, NodeId receiver, NodeId predecessor, ImmutableArray<NodeId> old, ImmutableArray<NodeId> givenUp)
    {
        var holds = old.Contains(receiver);
        ImmutableArray<NodeId> copied = holds || predecessor.IsNone ? givenUp : [predecessor, .. givenUp.Remove(predecessor)];
        var living = copied.RemoveAll(ring.IsLost);
        if (living.Length == copied.Length && (holds || !predecessor.IsNone))
            return new ReplicaFill(receiver, predecessor, living, IsComplete: true);
        var writeQuorum = old.Length / 2 + 1;
        var needed = old.Length - writeQuorum + 1 - (holds ? 1 : 0);
        var others = old.Where(node => node != receiver && !living.Contains(node) && !ring.IsLost(node));
        ImmutableArray<NodeId> sources = [.. living, .. others.Take(needed - living.Length)];
        return new ReplicaFill(receiver, predecessor, sources, sources.Length >= needed);
    }

    private static ImmutableArray<NodeId> FirstOf(ImmutableArray<NodeId> order, int n) => order.Length <= n ? order : order[..n];
}

/// <summary>The plan by which one primary of a partition obtains the data that it lacks.</summary>
/// <param name="Receiver">The node that becomes a primary, or that remains one while others depart without a successor.</param>
/// <param name="Predecessor">The primary that it replaces, or <see cref="NodeId.None"/>.</param>
/// <param name="Sources">The replicas to copy in full. Normally these are the predecessor and any primaries that depart without a
/// successor. If one of those is lost, they are enough old primaries to meet every majority, counting the receiver if it is one,
/// so that each acknowledged write is on at least one.</param>
/// <param name="IsComplete">Whether the sources certainly have every acknowledged write. If not, too many old primaries are lost,
/// and an operator must accept the risk.</param>
internal sealed record ReplicaFill(NodeId Receiver, NodeId Predecessor, ImmutableArray<NodeId> Sources, bool IsComplete);
