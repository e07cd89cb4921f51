using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Handoff;

/// <summary>
/// An action that a <see cref="MoveCoordinator"/> requests. Effects may be lost or duplicated, because each tick repeats them.
/// </summary>
internal abstract record MoveEffect
{
    private MoveEffect()
    {
    }

    /// <summary>Request that a future primary take an image from one of the sources, and reply even if it takes none.</summary>
    public sealed record AskImage(NodeId Receiver, PartitionId Partition, RingEpoch Epoch, ImmutableArray<NodeId> Sources)
        : MoveEffect;

    /// <summary>
    /// Request that a primary refuse earlier epochs for the partition, and reply when no older request is in flight.
    /// </summary>
    public sealed record AskFence(NodeId Primary, PartitionId Partition, RingEpoch Epoch) : MoveEffect;

    /// <summary>Request that a new primary fetch what it lacks. It replies immediately if it is already filled.</summary>
    public sealed record AskFill(PartitionId Partition, RingEpoch Epoch, ReplicaFill Fill) : MoveEffect;

    /// <summary>Request that an old primary move all its strong keys of the partition under this epoch.</summary>
    public sealed record AskStrongMove(NodeId Primary, PartitionId Partition, RingEpoch Epoch) : MoveEffect;

    /// <summary>Propose this ring to the ring log.</summary>
    public sealed record Propose(Ring Ring) : MoveEffect;
}
