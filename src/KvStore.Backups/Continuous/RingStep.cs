using System.Collections.Immutable;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Backups.Continuous;

/// <summary>A ring as stored in the catalog. A ring change has many epochs that differ only in their phases.</summary>
/// <param name="Epoch">The ring's epoch.</param>
/// <param name="Phases">The number of each partition's phase.</param>
/// <param name="Ring">The ring without its accounts, or null if it places all data like the one before.</param>
internal sealed record RingStep(RingEpoch Epoch, byte[] Phases, RingDocument? Ring)
{
    public static RingStep[] Pack(ImmutableArray<Ring> rings) =>
    [
        .. rings.Select((ring, i) => new RingStep(
            ring.Epoch, [.. ring.Phases.Select(phase => (byte)phase)],
            i > 0 && HaveSamePlacement(rings[i - 1], ring) ? null : RingDocument.Of(ring) with { Access = null, Phases = [] })),
    ];

    /// <exception cref="ArgumentException">The steps do not form valid rings.</exception>
    public static ImmutableArray<Ring> Unpack(RingStep[] steps)
    {
        List<Ring> rings = [];
        RingDocument? last = null;
        foreach (var step in steps)
        {
            last = step.Ring ?? last ?? throw new ArgumentException("The first step has a ring.");
            rings.Add((last with { Epoch = step.Epoch, Phases = [.. step.Phases.Select(phase => (MovePhase)phase)] }).ToRing());
        }
        return [.. rings];
    }

    public static bool HaveSamePlacement(Ring one, Ring other) =>
        one.Level == other.Level && one.Replicas == other.Replicas && one.StrongEpochs == other.StrongEpochs
        && one.Members.SequenceEqual(other.Members) && one.Removed.SequenceEqual(other.Removed)
        && one.Owners.SequenceEqual(other.Owners) && one.NextOwners.SequenceEqual(other.NextOwners)
        && one.Buckets.IsSameAs(other.Buckets);
}
