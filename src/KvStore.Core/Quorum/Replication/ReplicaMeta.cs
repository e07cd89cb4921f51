using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>A replica's metadata, stored as one record in the same data set as its keys. Immutable.</summary>
/// <param name="Role">Primary or fallback, at the fence's epoch.</param>
/// <param name="Tenure">The incarnation that the lease belongs to; null before the first.</param>
/// <param name="LeaseEnd">The last counter that the incarnation may mint.</param>
/// <param name="Watermarks">For each other incarnation, the counter up to which a completed anti-entropy exchange delivered every
/// write.</param>
/// <param name="Origins">For earlier incarnations, the counter up to which every write is, or was, stored here.</param>
/// <param name="Fence">Messages of older epochs are refused.</param>
/// <param name="IsWhole">Whether the replica is complete: it has received all of the partition's data and lost none.</param>
internal sealed record ReplicaMeta(
    ReplicaRole Role, Incarnation? Tenure, ulong LeaseEnd, VersionVector Watermarks, VersionVector Origins, RingEpoch Fence,
    bool IsWhole)
{
    /// <summary>A partition of a new cluster: empty and complete.</summary>
    public static readonly ReplicaMeta New =
        new(ReplicaRole.Primary, null, 0, VersionVector.Empty, VersionVector.Empty, RingEpoch.None, IsWhole: true);

    /// <summary>A partition that is yet to be filled from others.</summary>
    public static readonly ReplicaMeta ToBeFilled = New with { IsWhole = false };

    /// <summary>A partition for which this node is only a fallback.</summary>
    public static readonly ReplicaMeta StandIn = ToBeFilled with { Role = ReplicaRole.Fallback };

    /// <summary>
    /// Whether data was lost, so that only exchanges with all other primaries, and no fill, can make the replica complete.
    /// </summary>
    public bool MustCompare { get; init; }

    /// <summary>The highest term that the replica has promised.</summary>
    internal Term Term { get; init; }

    internal bool IsCompletePrimary => Role == ReplicaRole.Primary && IsWhole;

    /// <summary>Whether it belongs to a new cluster, and has neither led nor accepted a write in a term.</summary>
    internal bool IsUnused => IsCompletePrimary && Tenure is null && Term.IsNone;

    /// <summary>Returns the read reply for a stored state. Only a complete primary may reply "not found".</summary>
    internal ReadReply ReplyTo(SiblingSet held) => !held.IsEmpty ? ReadReply.Found(held, provisional: !IsCompletePrimary)
        : IsCompletePrimary ? ReadReply.NotFound
        : ReadReply.NoInformation;
}
