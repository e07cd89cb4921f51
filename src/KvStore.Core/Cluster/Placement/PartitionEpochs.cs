using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Computes <see cref="Ring.EpochOf"/>. A partition's requests are routed and counted the same way in all rings since its epoch,
/// so its replicas and its log need not know which of them a sender has. Pure.
/// <para>Invariant: a ring that changes anything but members, owners and phases affects every partition. So does one that changes
/// nothing, because its purpose is to void ballots. Neither changes <see cref="Ring.ImageEpochOf"/>.</para>
/// </summary>
internal static class PartitionEpochs
{
    /// <summary>Returns the next ring, in which the partitions that it does not affect keep their epochs.</summary>
    public static Ring Carry(Ring before, Ring after)
    {
        ImmutableArray<RingEpoch> epochs = ChangesOnlyPlacement(before, after)
            ? [.. after.Partitions.Select(one => IsUnaffected(before, after, one) ? before.EpochOf(one) : after.Epoch)]
            : [];
        ImmutableArray<RingEpoch> ofImages = after.HasImageEpochs
            ? [.. after.Partitions.Select(one => KeepsImage(before, after, one) ? before.ImageEpochOf(one) : after.Epoch)]
            : [];
        return after.WithPartitionEpochs(epochs, ofImages);
    }

    /// <summary>Returns the epoch to send for a request of the given one, so that a node which is behind can serve it.</summary>
    public static RingEpoch OldestLike(this Ring ring, PartitionId partition, RingEpoch epoch) =>
        ring.EpochOf(partition) is var oldest && oldest < epoch && epoch <= ring.Epoch ? oldest : epoch;

    /// <summary>Returns a replica's fence in place of a request's epoch, if the partition is the same in both.</summary>
    public static RingEpoch AtFence(this Ring ring, PartitionId partition, RingEpoch epoch, RingEpoch fence) =>
        epoch == fence || ring.OldestLike(partition, epoch) == ring.OldestLike(partition, fence) ? fence : epoch;

    private static bool ChangesOnlyPlacement(Ring before, Ring after) =>
        after.Level == before.Level && after.Epoch == before.Epoch.Next()
        && after.StrongEpochs == before.StrongEpochs && after.Buckets.IsSameAs(before.Buckets)
        && after.Accounts.IsSameAs(before.Accounts) && CopiesIn(after) == CopiesIn(before)
        && !(after.Members.SequenceEqual(before.Members) && after.Owners.SequenceEqual(before.Owners)
            && after.Phases.SequenceEqual(before.Phases));

    /// <summary>Quorums shrink in a ring with few owners: <see cref="Ring.InForce"/>.</summary>
    private static int CopiesIn(Ring ring) =>
        Math.Min(ring.Replicas, Math.Min(ring.Owners.Distinct().Count(), ring.NextOwners.Distinct().Count()));

    /// <summary>No key of a waiting partition is reaped or flushed, so the fill brings all that an image lacks.</summary>
    private static bool KeepsImage(Ring before, Ring after, PartitionId partition) =>
        after.Epoch == before.Epoch.Next()
        && before.PhaseOf(partition) == MovePhase.Waiting && after.PhaseOf(partition) == MovePhase.Waiting
        && after.NextPrimaries(partition).SequenceEqual(before.NextPrimaries(partition))
        && IsUnaffected(before, after, partition);

    private static bool IsUnaffected(Ring before, Ring after, PartitionId partition)
    {
        var was = before.PreferenceList(partition, before.Replicas);
        var now = after.PreferenceList(partition, after.Replicas);
        return now.HasSamePrimaries(was)
            && (!(was.IsMoving || now.IsMoving) || before.PhaseOf(partition) == after.PhaseOf(partition))
            && now.AllPrimaries.All(node => before.IsLost(node) == after.IsLost(node));
    }
}
