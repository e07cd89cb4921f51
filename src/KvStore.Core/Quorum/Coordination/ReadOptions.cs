using System.Collections.Immutable;
using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>The options of one read.</summary>
internal sealed record ReadOptions
{
    /// <summary>The remainder of the client's timeout.</summary>
    public required TimeSpan Deadline { get; init; }

    /// <summary>
    /// The number of replicas to query first, at least R and PR. The rest are queried if these miss the quorum or differ.
    /// </summary>
    public int InitialFanout { get; init; } = int.MaxValue;

    /// <summary>The node to query first if it is a primary: the coordinator.</summary>
    public NodeId? Nearest { get; init; }

    /// <summary>The delay before the remaining replicas are queried; zero for never.</summary>
    public TimeSpan HedgeAfter { get; init; }

    /// <summary>
    /// The delay before a substitute is queried for each unresponsive replica; at least <see cref="HedgeAfter"/> in effect.
    /// </summary>
    public TimeSpan ReplaceAfter { get; init; }

    /// <summary>
    /// Whether to repair before replying, so that no later read with the same quorum returns an older state. Costs a round trip
    /// when replicas differ.
    /// </summary>
    public bool Monotonic { get; init; }

    /// <summary>
    /// Whether a read of a majority whose replies differ waits like a <see cref="Monotonic"/> one. It gives that up if the
    /// repairs are refused, or take longer than <see cref="ReplaceAfter"/>, so no fault makes it fail.
    /// </summary>
    public bool PrefersMonotonic { get; init; }

    /// <summary>The nodes without whose reply the read is not done, as far as they are primaries.</summary>
    public ImmutableArray<NodeId> Includes { get; init; } = [];

    /// <summary>Tests whether a node is slow. Slow primaries are queried last.</summary>
    public Func<NodeId, bool> IsSlow { get; init; } = static _ => false;

    /// <summary>Nearer nodes are queried first, and the delays are extended by their round trip.</summary>
    public Distances Distances { get; init; } = Distances.None;
}
