using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Replication;

/// <summary>The metadata that a replica must have on disk before any of its records is dropped.</summary>
internal static class DataLoss
{
    /// <summary>
    /// Ends the incarnation, and withdraws every claim to have seen a write: the replica would reject the copies that refill it,
    /// and tell their senders that the keys were reaped. It is incomplete, unless there is no primary to compare with.
    /// </summary>
    public static ReplicaMeta AfterLoss(this ReplicaMeta meta, bool isOnlyPrimary) => meta with
    {
        Tenure = null, LeaseEnd = 0, Watermarks = VersionVector.Empty, Origins = VersionVector.Empty,
        IsWhole = isOnlyPrimary, MustCompare = !isOnlyPrimary,
    };

    /// <summary>Replaces metadata that is neither readable nor in memory.</summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="promised">The highest term that the other primaries have promised; null unless all have replied.</param>
    public static ReplicaMeta Substitute(Ring ring, Term? promised) => ReplicaMeta.ToBeFilled with
    {
        // It is unknown which flushes of buckets the replica has applied. It repeats all, if the others can refill it.
        Fence = promised is null ? ring.Epoch : RingEpoch.First,
        // A won term is promised by another primary too. A candidate may still be collecting promises for the next one.
        Term = promised is { IsNone: false } term ? term.Above().Above() : Term.None,
    };
}
