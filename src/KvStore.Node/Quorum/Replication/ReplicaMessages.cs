using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>The local messages of a <see cref="ReplicaServer"/>.</summary>
internal static class ReplicaMessages
{
    /// <summary>
    /// Assigns an ID (dot) to a write that this node coordinates, and stores it or, in a term, proposes it. The replies are
    /// <see cref="ReplicaMinted"/> and then <see cref="ReplicaProtocol.ReplicaStored"/>, or
    /// <see cref="ReplicaProtocol.ReplicaRefused"/>. Local only.
    /// </summary>
    public sealed record MintReplica(
        RingEpoch Epoch, PartitionId Partition, BucketKey Key, WriteRequest Write, NodeId? FallbackFor) : ILocalMessage;

    /// <summary>Writes that this node coordinates as a primary. Each entry gets all replies of its message.</summary>
    public sealed record MintKeys(MintReplica[] Entries) : BatchProtocol.IReplicaBatch, ILocalMessage
    {
        public int Count => Entries.Length;

        public PartitionId PartitionOf(int index) => Entries[index].Partition;
    }

    /// <summary>
    /// Runs a batch, and handles its change as <see cref="MintReplica"/> does a write. The batch is back in this message when the
    /// first reply arrives. Local only.
    /// </summary>
    public sealed class RunBatch(RingEpoch epoch, PartitionId partition, CommandBatch batch) : Handover<CommandBatch>(batch)
    {
        public RingEpoch Epoch => epoch;

        public PartitionId Partition => partition;
    }

    /// <summary>The batches of commands of several partitions. Each entry gets all replies of its message.</summary>
    public sealed record RunBatches(RunBatch[] Entries) : BatchProtocol.IReplicaBatch, ILocalMessage
    {
        public int Count => Entries.Length;

        public PartitionId PartitionOf(int index) => Entries[index].Partition;
    }

    /// <summary>The dot of a write and the key's resulting state, which is to be sent to the other replicas.</summary>
    public sealed record ReplicaMinted(IActorRef Replica, Dot Dot, SiblingSet Set) : ILocalMessage
    {
        /// <summary>The write, if the replica holds it back until it gets a <see cref="Verdict"/>.</summary>
        public Proposal? Proposal { get; init; }
    }

    /// <summary>From a write's coordinator: whether another primary has stored the proposed write.</summary>
    public sealed record Verdict(PartitionId Partition, Proposal Proposal, ProposalVerdict Value) : ISelfAddressed;

    /// <summary>To the parent, once: the replica now accepts all kinds of requests.</summary>
    public sealed record ReplicaReady(PartitionId Partition) : ILocalMessage;

    /// <summary>
    /// Makes the replica reject new requests, finish those in flight, save its state for the next start, and stop.
    /// </summary>
    public sealed class CloseReplica : ILocalMessage
    {
        public static readonly CloseReplica Instance = new();
    }

    /// <summary>To the parent: all replicas of a shard have saved their states.</summary>
    public sealed class ShardClosed : ILocalMessage
    {
        public static readonly ShardClosed Instance = new();
    }

    /// <summary>A listing or a count that has waited for prepared parts, and does not wait again.</summary>
    public sealed record ResumeListing(ReplicaProtocol.IReplicaRequest Request) : ILocalMessage;

    /// <summary>A request for the cells of a large object, which no longer waits for a store.</summary>
    public sealed record ServeCells(ReplicaProtocol.AskCells Ask) : ILocalMessage;

    /// <summary>
    /// Makes the replica apply the current ring now, so that the keys of dropped buckets are deleted without waiting for a
    /// request.
    /// </summary>
    public sealed class FollowRing : ILocalMessage
    {
        public static readonly FollowRing Instance = new();
    }

    /// <summary>Drops a copy that was stored for a primary, unless it has changed since it was delivered.</summary>
    public sealed record DropCopy(PartitionId Partition, BucketKey Key, ulong Hash) : ILocalMessage;

    /// <summary>The replica's own timer, which runs while it has proposals or reservations.</summary>
    public sealed class ExpireOverdue : ILocalMessage
    {
        public static readonly ExpireOverdue Instance = new();
    }
}
