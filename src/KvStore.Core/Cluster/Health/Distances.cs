using System.Collections.Immutable;
using System.Numerics;
using KvStore.Core.Identity;

namespace KvStore.Core.Health;

/// <summary>
/// The distances from one node to the nodes of the other sites. The distance to any other node is zero, so timeouts and windows
/// are unchanged within a site, and in a cluster without sites. Immutable.
/// </summary>
internal sealed class Distances(Dictionary<NodeId, LinkDistance> links)
{
    public static readonly Distances None = new([]);

    public bool IsEmpty { get; } = links.Count == 0;

    public IReadOnlyDictionary<NodeId, LinkDistance> Links => links;

    public TimeSpan LongestRoundTrip { get; } = links.Values.Select(link => link.RoundTrip).DefaultIfEmpty().Max();

    public bool IsRemote(NodeId node) => !IsEmpty && links.ContainsKey(node);

    /// <summary>Like <see cref="RoundTripTo"/>, but a link to another site counts as the longest until it is measured.</summary>
    public TimeSpan PresumedRoundTripTo(NodeId node) =>
        RoundTripTo(node) is var measured && measured == TimeSpan.Zero && IsRemote(node) ? LinkDistance.MaxRoundTrip : measured;

    /// <summary>Returns the round trip without queueing, by which windows are sized. Zero until it is measured.</summary>
    public TimeSpan RoundTripTo(NodeId node) => !IsEmpty && links.TryGetValue(node, out var link) ? link.RoundTrip : default;

    /// <summary>Returns the time to add to a timeout for each round trip to a node.</summary>
    public TimeSpan AllowanceFor(NodeId node) => !IsEmpty && links.TryGetValue(node, out var link) ? link.Allowance : default;

    /// <summary>Whether a node normally replies sooner than another. One that is not measured yet is the farthest.</summary>
    public bool IsNearer(NodeId node, NodeId than) => !IsEmpty && Typical(node) < Typical(than);

    /// <summary>Returns the longest allowance among the nodes whose positions are set in <paramref name="chosen"/>.</summary>
    public TimeSpan AllowanceFor(ImmutableArray<NodeId> nodes, ulong chosen)
    {
        var longest = 0L;
        for (var rest = IsEmpty ? 0 : chosen; rest != 0; rest &= rest - 1)
            longest = Math.Max(longest, AllowanceFor(nodes[BitOperations.TrailingZeroCount(rest)]).Ticks);
        return new TimeSpan(longest);
    }

    /// <summary>Returns the allowance for the farthest of the nearest nodes that are selected, up to a count.</summary>
    public TimeSpan AllowanceForNearest(ImmutableArray<NodeId> nodes, int count, Func<NodeId, bool> isSelected)
    {
        if (IsEmpty) return TimeSpan.Zero;
        var selected = 0UL;
        var chosen = 0UL;
        for (var i = 0; i < nodes.Length; i++) selected |= isSelected(nodes[i]) ? 1UL << i : 0;
        for (var i = 0; i < count; i++) chosen |= Nearest(nodes, selected & ~chosen);
        return AllowanceFor(nodes, chosen);
    }

    /// <summary>Returns the bit of the nearest node among the given positions, the first of equals; 0 if there is none.</summary>
    public ulong Nearest(ImmutableArray<NodeId> nodes, ulong among)
    {
        if (among == 0) return 0;
        var best = BitOperations.TrailingZeroCount(among);
        for (var rest = IsEmpty ? 0 : among & (among - 1); rest != 0; rest &= rest - 1)
        {
            var next = BitOperations.TrailingZeroCount(rest);
            if (IsNearer(nodes[next], nodes[best])) best = next;
        }
        return 1UL << best;
    }

    private TimeSpan Typical(NodeId node) => links.TryGetValue(node, out var link) ? link.Allowance - (link.Jitter / 2) : default;
}
