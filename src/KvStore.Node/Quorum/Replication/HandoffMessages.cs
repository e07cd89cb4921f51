using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// The messages between the handoff actors and the replicas of the same node. A request that a replica cannot serve yet may get
/// no reply; the handoff retries it.
/// </summary>
internal static class HandoffMessages
{
    /// <summary>
    /// Prepares a stream from a replica. The reply is <see cref="SourceReady"/> if the replica is complete and has stored
    /// everything up to the epoch's fence; otherwise there is no reply.
    /// </summary>
    public sealed record PrepareSource(PartitionId Partition, RingEpoch Epoch, ulong Generation, NodeId Receiver) : ILocalMessage;

    /// <summary>
    /// The replica has stored all writes up to the fence. <paramref name="Seen"/> covers the events that it has certainly seen.
    /// </summary>
    public sealed record SourceReady(ulong Generation, VersionVector Seen) : ILocalMessage;

    /// <summary>
    /// Merges at least one full state from the source of a stream, with the events that the source has seen. The one reply is
    /// <see cref="ReplicaProtocol.ReplicaStored"/> or <see cref="ReplicaProtocol.ReplicaRefused"/>.
    /// </summary>
    public sealed record StoreStreamed(
        RingEpoch Epoch, PartitionId Partition, IReadOnlyList<KeyState> States, VersionVector SeenBySource) : ILocalMessage;

    /// <summary>
    /// Adds a finished table. The replies are those of <see cref="StoreStreamed"/>. "Condition failed" means that the keys must
    /// be merged instead.
    /// </summary>
    public sealed record IngestTable(PartitionId Partition, StreamedTable Table) : ILocalMessage;

    /// <summary>A stream is making progress. There is no reply.</summary>
    public sealed record BatchArrived(PartitionId Partition) : ILocalMessage;

    /// <summary>
    /// Records that all data of the sources is stored. <paramref name="Seen"/> covers the events that they had seen. The
    /// reply is <see cref="MarkedFilled"/>, or none.
    /// </summary>
    public sealed record MarkFilled(PartitionId Partition, RingEpoch Epoch, VersionVector Seen) : ILocalMessage;

    /// <summary>The replica is complete. The metadata that records this may not be on disk yet.</summary>
    public sealed record MarkedFilled(RingEpoch Epoch) : ILocalMessage;
}
