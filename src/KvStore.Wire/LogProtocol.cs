using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;

namespace KvStore.Wire;

/// <summary>The messages of the partition logs.</summary>
internal static class LogProtocol
{
    /// <summary>A message for a node's log of a partition.</summary>
    public interface IForLog : IWireMessage
    {
        /// <summary>The epoch of the sender's ring. The receiver holds the message until it has that ring.</summary>
        RingEpoch Epoch { get; }

        PartitionId Partition { get; }
    }

    /// <summary>One step between two members. It has no reply of its own.</summary>
    public sealed record LogEnvelope(RingEpoch Epoch, PartitionId Partition, NodeId From, LogMessage Message) : IForLog;

    /// <summary>
    /// A request that a member passes on because it is far behind or has been preempted. It runs at the receiver without a term.
    /// The reply is that of the request.
    /// </summary>
    /// <param name="Request">The request.</param>
    /// <param name="FirstVersion">
    /// The lowest version that an earlier attempt can have produced; 0 if that is unknown. It lets a repeated write run although
    /// the key's older replies have been evicted.
    /// </param>
    public sealed record RelayedRequest(ClientProtocol.ILeaderRequest Request, ulong FirstVersion = 0) : IWireMessage;

    /// <summary>
    /// Reads one member's copy of a strong key, without a quorum. The reply is <see cref="KeyInspected"/> or a refusal.
    /// </summary>
    public sealed record InspectKey(RingEpoch Epoch, PartitionId Partition, BucketKey Key)
        : IForLog, ReplicaProtocol.IReplicaRequest;

    /// <param name="Slot">The last slot that the member has applied.</param>
    /// <param name="IsComplete">False while the member takes a copy.</param>
    /// <param name="Copy">Null if the member has no record of the key.</param>
    public sealed record KeyInspected(ulong Slot, bool IsComplete, StrongCopy? Copy) : IWireMessage;

    /// <summary>Asks a member of a settled ring for its <see cref="OldestReservation"/>.</summary>
    public sealed record FindOldestReservation(RingEpoch Epoch) : IWireMessage
    {
        /// <summary>The members that the sender cannot reach.</summary>
        public ImmutableArray<NodeId> Absent { get; init; } = [];
    }

    /// <param name="Node">The member.</param>
    /// <param name="StartedAt">Its disk holds no reservation of a transaction that began earlier; 0 if it cannot tell.</param>
    public sealed record OldestReservation(NodeId Node, long StartedAt) : IWireMessage
    {
        /// <summary>The time for which it has had no link to any of the absent members.</summary>
        public TimeSpan Silence { get; init; }
    }
}
