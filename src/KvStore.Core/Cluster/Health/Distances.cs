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

    /// <summary>Returns the round trip without queueing, by which windows are sized. Zero until it is measured.</summary>
    public TimeSpan RoundTripTo(NodeId node) => !IsEmpty && links.TryGetValue(node, out var link) ? link.RoundTrip : default;

    /// <summary>Returns the time to add to a timeout for each round trip to a node.</summary>
    public TimeSpan AllowanceFor(NodeId node) => !IsEmpty && links.TryGetValue(node, out var link) ? link.Allowance : default;

    /// <summary>Whether a node normally replies sooner than another. One that is not measured yet is the farthest.</summary>
    public bool IsNearer(NodeId node, NodeId than) => !IsEmpty && Typical(node) < Typical(than);

    private TimeSpan Typical(NodeId node) => links.TryGetValue(node, out var link) ? link.Allowance - (link.Jitter / 2) : default;
}
