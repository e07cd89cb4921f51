using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// For each partition, the latest epochs that differ only in the moves of other partitions. A request is routed and counted the
/// same way in all of them, so a replica need not refuse a sender that has yet to learn the newest. Immutable.
/// <para>Invariant: an epoch that this node has skipped, or that changes anything but phases, affects every partition.</para>
/// </summary>
internal sealed class EpochHistory
{
    private readonly Ring _ring;
    private readonly RingEpoch[] _sameSince;

    /// <param name="earlier">The history up to the node's previous ring, if there was one.</param>
    /// <param name="ring">The new ring.</param>
    public EpochHistory(EpochHistory? earlier, Ring ring)
    {
        (_ring, _sameSince) = (ring, new RingEpoch[ring.PartitionCount]);
        Array.Fill(_sameSince, ring.Epoch);
        if (earlier is null || !IsStepOfMove(earlier._ring, ring)) return;
        foreach (var partition in ring.Partitions)
        {
            if (earlier._ring.PhaseOf(partition) == ring.PhaseOf(partition))
                _sameSince[partition.Value] = earlier._sameSince[partition.Value];
        }
    }

    /// <summary>Whether a request of an older epoch may run as one of the epoch of a replica's fence.</summary>
    public bool AreEquivalent(PartitionId partition, RingEpoch older, RingEpoch fence) =>
        _sameSince[partition.Value] <= older && older <= fence && fence <= _ring.Epoch;

    private static bool IsStepOfMove(Ring before, Ring after) =>
        before.IsChanging && after.IsChanging && after.Epoch == before.Epoch.Next() && after.Level == before.Level
        && after.Members.SequenceEqual(before.Members) && after.Buckets.IsSameAs(before.Buckets)
        // A reversal swaps the old and the new primaries.
        && after.Partitions.All(partition => before.PhaseOf(partition) != after.PhaseOf(partition)
            || ListOf(after, partition).HasSamePrimaries(ListOf(before, partition)));

    private static PreferenceList ListOf(Ring ring, PartitionId partition) => ring.PreferenceList(partition, ring.Replicas);
}
