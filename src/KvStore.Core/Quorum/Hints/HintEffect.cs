using KvStore.Core.Identity;

namespace KvStore.Core.Hints;

/// <summary>An action that a <see cref="HintTable"/> requests from its driver.</summary>
internal abstract record HintEffect
{
    private HintEffect()
    {
    }

    /// <summary>Request a delivery quota from a node, then call OnGranted.</summary>
    /// <param name="To">The target node.</param>
    /// <param name="Hints">The number of hints that are ready.</param>
    /// <param name="Bytes">Their total size.</param>
    /// <param name="First">The size of the oldest hint, which a smaller quota would leave waiting.</param>
    public sealed record RequestQuota(NodeId To, int Hints, long Bytes, int First) : HintEffect;

    /// <summary>
    /// Read the key's state and send it to a node as a merge. Call OnDelivered when the node has stored it durably, or
    /// OnUndelivered after a failure or timeout.
    /// </summary>
    /// <param name="To">The target node.</param>
    /// <param name="Hint">The intended primary and the key.</param>
    /// <param name="Generation">The generation being delivered; pass it to OnDelivered.</param>
    /// <param name="IsOnBehalf">Whether the target is a primary other than the intended one. If so, notify it, and count the hint
    /// as delivered only when it confirms that it will run an exchange with the intended primary. Fallbacks do not take part in
    /// exchanges.</param>
    public sealed record Deliver(NodeId To, HintId Hint, ulong Generation, bool IsOnBehalf) : HintEffect;

    /// <summary>
    /// Delete the hint durably. If it was the key's last hint and a quorum counted the copy, also drop the copy, provided that it
    /// is unchanged since the delivery (Replica.OnDrop).
    /// </summary>
    public sealed record Remove(HintId Hint, bool DropsCopy) : HintEffect;

    /// <summary>
    /// Record that a primary lacks a write for which no hint is kept. If this node is also a primary, it gives priority to
    /// exchanging that partition when the other returns.
    /// </summary>
    public sealed record MarkDirty(NodeId Primary, PartitionId Partition) : HintEffect;
}
