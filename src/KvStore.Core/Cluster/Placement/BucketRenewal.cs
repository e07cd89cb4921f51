using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// The rules for a change that recreates buckets because they have no keys (docs/internals/buckets.md). One ring pauses their
/// writes, the keys are counted, and the next ring makes the change. Pure.
/// <para>Invariant: a write that was acknowledged before the pause is counted, and none is acknowledged during it.</para>
/// </summary>
internal static class BucketRenewal
{
    /// <summary>Whether the change is a full restore's, which is made only if none of its buckets has a key.</summary>
    public static bool NeedsAllVacant(BucketChange change) => change is BucketChange.Empty { Policy: not null };

    /// <summary>Returns the buckets that the change would recreate, although nobody has asked to delete their keys.</summary>
    public static ImmutableArray<BucketName> AtRisk(BucketCatalogue buckets, BucketChange change)
    {
        var databases = buckets.UnsettledBy(change).Select(database => database.Name);
        var includesOwn = NeedsAllVacant(change) && buckets.Find(change.Name) is not null;
        return includesOwn ? [change.Name, .. databases] : [.. databases];
    }

    /// <summary>Like <see cref="RingSteps.ChangeBucket"/>, given the buckets that were found to have no keys.</summary>
    public static BucketRefusal? Apply(Ring ring, BucketChange change, ImmutableArray<BucketName> vacant, out Ring? next)
    {
        var databases = vacant.Aggregate(default(DatabaseSet), (set, name) => set.With(name));
        if (RingSteps.ChangeBucket(ring, change, out next, databases) is { } refusal) return refusal;
        if (!NeedsAllVacant(change)) return null;

        var occupied = AtRisk(ring.Buckets, change).RemoveAll(vacant.Contains);
        if (occupied.IsEmpty) return null;
        next = null;
        return new BucketRefusal(
            BucketProblem.Exists,
            $"Bucket '{occupied[0]}' has keys, or not all nodes answered to tell. Nothing was changed. "
            + "Stop its clients and empty it, and check that all nodes are up.");
    }

    /// <summary>Returns why the members cannot show that a bucket stays empty until the change, or null if they can.</summary>
    public static string? ProblemOf(IReadOnlyCollection<NodeId> absent)
    {
        // A request with W = 1 is acknowledged by a single node, which knows nothing of the pause.
        if (absent.Count == 0) return null;
        var names = string.Join(", ", absent.Select(node => node.Short()));
        return $"Another policy, N or placement needs all nodes, and these are unreachable: {names}. "
            + "Nothing was changed. Try again when they are up, or remove them.";
    }

    /// <summary>Whether a write may be acknowledged under this ring, given its bucket and epoch when it began.</summary>
    public static bool MayAcknowledge(Ring ring, BucketDefinition begunIn, RingEpoch begunAt)
    {
        // The count may have missed it.
        if (ring.Pauses(begunIn.Name)) return false;

        if (ring.Epoch == begunAt || ring.Buckets.Admits(begunIn.Name, begunAt)) return true;

        // A write that overlaps a flush or a drop simply precedes it.
        if (ring.Buckets.Find(begunIn.Name) is not { } now) return true;

        // A stalled node can learn of the pause and of the change at once.
        return now.Policy == begunIn.Policy && now.Quorum.N == begunIn.Quorum.N && now.Placement == begunIn.Placement;
    }
}
