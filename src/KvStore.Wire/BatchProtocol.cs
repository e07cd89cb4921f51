using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// The messages that carry many reads or writes, across partitions, to the replicas of one node.
/// Their arrays do not change once they are sent.
/// <para>Each entry means what its message in <see cref="ReplicaProtocol"/> would mean alone. The replies arrive in one or more
/// <see cref="EntryReplies"/>, so an entry that must wait delays no other. A bare <see cref="ReplicaProtocol.ReplicaRefused"/>
/// applies to all entries that have no reply yet.</para>
/// </summary>
internal static class BatchProtocol
{
    /// <summary>The limit on the entries of one batch.</summary>
    public const int MaxEntries = 256;

    /// <summary>Requests for the replicas of one node.</summary>
    public interface IReplicaBatch
    {
        int Count { get; }

        PartitionId PartitionOf(int index);
    }

    /// <summary>Clients' reads, each like a <see cref="ReplicaProtocol.ReadReplica"/> without a term.</summary>
    public sealed record ReadKeys(RingEpoch Epoch, TimeSpan Budget, ReadEntry[] Entries) : IReplicaBatch, IWireMessage
    {
        public int Count => Entries.Length;

        public PartitionId PartitionOf(int index) => Entries[index].Partition;
    }

    /// <summary>Small states for a primary, in order. No entry is for a fallback.</summary>
    public sealed record StoreKeys(ReplicaProtocol.StoreReplica[] Entries) : IReplicaBatch, IWireMessage
    {
        public int Count => Entries.Length;

        public PartitionId PartitionOf(int index) => Entries[index].Partition;
    }

    /// <summary>Committed parts of transactions, which a primary applies from its own records. It has no reply.</summary>
    public sealed record CommitParts(PartCommit[] Entries) : IReplicaBatch, IWireMessage
    {
        public int Count => Entries.Length;

        public PartitionId PartitionOf(int index) => Entries[index].Partition;
    }

    /// <param name="Partition">The part's partition.</param>
    /// <param name="Transaction">The id of its transaction.</param>
    /// <param name="Stamp">Names the evaluation of the part that the decision has chosen.</param>
    public sealed record PartCommit(PartitionId Partition, RequestId Transaction, ulong Stamp);

    /// <summary>The replies to some entries of a batch. Within a node, they may be messages without a wire format.</summary>
    public sealed record EntryReplies(NodeId Node, EntryReply[] Replies) : IWireMessage, INoSerializationVerificationNeeded;

    /// <summary>The hashes of keys that were read without their leader, which must not evict them. It has no reply.</summary>
    public sealed record KeysUsed(BucketName Bucket, ImmutableArray<ulong> Hashes) : IWireMessage;

    /// <summary>Its sender has found that a bucket has grown above its size limit. It has no reply.</summary>
    public sealed record LimitCrossed(BucketName Bucket) : IWireMessage;

    /// <param name="Partition">The key's partition.</param>
    /// <param name="Key">The key.</param>
    /// <param name="MaxBytes">The largest state that the reply may have; 0 for no limit.</param>
    /// <param name="AcceptsHeader">Whether another replica sends the value.</param>
    public readonly record struct ReadEntry(PartitionId Partition, BucketKey Key, int MaxBytes = 0, bool AcceptsHeader = false);

    /// <param name="Index">The entry's index in its batch.</param>
    /// <param name="Message">The reply that the entry would get alone; null if <paramref name="Stored"/> is the reply.</param>
    /// <param name="Stored">
    /// The undecoded state of an unreserved key at a complete primary, or no bytes if it does not exist. Never a large object.
    /// </param>
    public readonly record struct EntryReply(int Index, object? Message, ReadOnlyMemory<byte> Stored = default)
    {
        /// <summary>Whether the replica has a write in progress that replaces <see cref="Stored"/>.</summary>
        public bool IsChanging { get; init; }

        /// <summary>Whether <see cref="Stored"/> is only the <see cref="Core.Causality.StateHeader"/>.</summary>
        public bool IsHeader { get; init; }
    }
}
