using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Hints;

/// <summary>One hint in a <see cref="HintTable"/>, which owns it.</summary>
internal sealed class HintEntry(HintId id, TimeSpan since, bool counts)
{
    public HintId Id => id;

    /// <summary>The time of the first write that the hint covers. Coalescing later writes does not reset it.</summary>
    public TimeSpan Since => since;

    /// <summary>Its position in its <see cref="HintQueue"/>.</summary>
    public long Arrival { get; set; }

    /// <summary>Whether a quorum counted this copy. If so, it may be dropped only after a primary has stored it.</summary>
    public bool Counts { get; set; } = counts;

    /// <summary>The size of the state, in bytes.</summary>
    public int Bytes { get; set; }

    /// <summary>Changes with each write, so that the delivery of an older state does not remove the hint.</summary>
    public ulong Generation { get; set; }

    /// <summary>The target of the delivery in flight, or none.</summary>
    public NodeId InFlightTo { get; set; }

    /// <summary>Whether the delivery in flight is the first of two, to different primaries or sites.</summary>
    public bool IsFirstOfTwo { get; set; }

    /// <summary>The target and the generation of the last such delivery that has succeeded.</summary>
    public (NodeId Node, ulong Generation) FirstOfTwo { get; set; }

    /// <summary>Whether the hint is older than the window, so that it may be delivered to any primary.</summary>
    public bool IsOverdue { get; set; }

    /// <summary>Whether the first of two deliveries has brought the current state to a node that is still a primary.</summary>
    public bool HasFirstOfTwo(Ring ring) =>
        FirstOfTwo.Generation == Generation && ring.PreferenceList(id.Partition, ring.Replicas).IsPrimary(FirstOfTwo.Node);
}

/// <summary>
/// Identifies a hint: a record that this node keeps a key's state for an unreachable primary. There is one hint per primary and
/// key, however many writes it covers, because a delivery sends the current state.
/// </summary>
internal readonly record struct HintId(NodeId Primary, PartitionId Partition, BucketKey Key);
