using System.Collections.Immutable;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Wire;

/// <summary>
/// The node-level messages: the handshake, ring changes, hints, and the batches that carry them.
/// </summary>
internal static class NodeProtocol
{
    /// <summary>The value of a field in the handshake that no node reads.</summary>
    public const string Runtime = "Akka";

    /// <summary>The first message on a connection. The reply is <see cref="Welcome"/> or <see cref="HelloRejected"/>.</summary>
    /// <param name="Cluster">The sender's cluster; none if it was never admitted to one.</param>
    /// <param name="Node">The sender.</param>
    /// <param name="DataSet">A random id generated when the sender's data was created.</param>
    /// <param name="Start">The sender's durable start number.</param>
    /// <param name="Process">A random id generated at that start.</param>
    /// <param name="MaxClusterVersion">
    /// The highest cluster version that the sender supports (<see cref="ClusterVersion"/>).
    /// </param>
    /// <param name="Features">The features that it supports beyond that version, one bit each.</param>
    /// <param name="Runtime">Always <see cref="NodeProtocol.Runtime"/>.</param>
    public sealed record Hello(
        ClusterId Cluster, NodeId Node, ulong DataSet, uint Start, ulong Process, int MaxClusterVersion, ulong Features,
        string Runtime)
        : IWireMessage
    {
        /// <summary>What the sender knows of the receiver's data.</summary>
        public LastSeen? LastSeen { get; init; }

        /// <inheritdoc cref="PeerIdentity.SecretTag"/>
        public ulong? SecretTag { get; init; }
    }

    /// <summary>Accepts a <see cref="Hello"/>, and carries the same fields for the replying node.</summary>
    public sealed record Welcome(
        ClusterId Cluster, NodeId Node, ulong DataSet, uint Start, ulong Process, int MaxClusterVersion, ulong Features)
        : IWireMessage
    {
        /// <inheritdoc cref="Hello.LastSeen"/>
        public LastSeen? LastSeen { get; init; }
    }

    /// <summary>Rejects a <see cref="Hello"/>.</summary>
    /// <param name="Cluster">The cluster of the replying node.</param>
    /// <param name="Node">The replying node.</param>
    /// <param name="Process">The rejected process. Any other process at its address ignores the message.</param>
    /// <param name="IsPermanent">Whether that process and its data are rejected permanently.</param>
    /// <param name="Reason">An explanation for the operator.</param>
    public sealed record HelloRejected(ClusterId Cluster, NodeId Node, ulong Process, bool IsPermanent, string Reason)
        : IWireMessage
    {
        /// <inheritdoc cref="Hello.LastSeen"/>
        public LastSeen? LastSeen { get; init; }

        /// <summary>The data set of the replying node.</summary>
        public ulong DataSet { get; init; }
    }

    /// <summary>The receiver does not know the sending process, which must send <see cref="Hello"/> first.</summary>
    public sealed record IdentityRequest(ClusterId Cluster, NodeId Node) : IWireMessage;

    /// <summary>The sender sends no further batch on this direct connection.</summary>
    /// <param name="IsReply">False: the receiver must stop too, and reply. True: it may close the connection.</param>
    public sealed record Drain(bool IsReply) : IWireMessage;

    /// <summary>Messages that accumulated while the connection was busy.</summary>
    public sealed record Batch(LinkBatch Content) : IWireMessage
    {
        /// <summary>The sender's stamp, which orders writes for backups.</summary>
        public long Stamp { get; init; }
    }

    /// <summary>
    /// The reply to a request that cannot be decoded, because it is damaged or from a later release. Nothing was done.
    /// </summary>
    /// <param name="From">The node that could not decode it.</param>
    /// <param name="Number">The request's message number.</param>
    public sealed record NotUnderstood(NodeId From, byte Number) : IWireMessage;

    /// <summary>A message of the ring log.</summary>
    public sealed record RingLogEnvelope(NodeId From, RingLogMessage Message) : IWireMessage
    {
        /// <summary>Like <see cref="Batch.Stamp"/>, for a message that bypasses the links; otherwise 0.</summary>
        public long Stamp { get; init; }
    }

    /// <summary>
    /// Stages a ring change. A joining node includes the cluster that it belonged to. The reply is <see cref="ChangeAnswered"/>.
    /// </summary>
    public sealed record StageChange(ClusterId JoiningNodeCluster, RingChange Change) : IWireMessage
    {
        /// <summary>The joining node's disk; null if it has not been measured.</summary>
        public DiskUse? Disk { get; init; }
    }

    /// <summary>Asks a cluster with automatic membership to admit a node, which repeats it. There is no reply.</summary>
    /// <param name="Cluster">The cluster.</param>
    /// <param name="Join">The node.</param>
    /// <param name="Replaces">The HOST:PORT or the id of a lost member whose place it takes, or empty.</param>
    /// <param name="IsRelayed">Whether the member that received it is passing it on to the others.</param>
    public sealed record Apply(ClusterId Cluster, RingChange.Join Join, string Replaces, bool IsRelayed) : IWireMessage
    {
        /// <summary>The node's disk; null if it has not been measured.</summary>
        public DiskUse? Disk { get; init; }
    }

    /// <summary>Confirms that the change is staged, or gives the reason for refusing it.</summary>
    public sealed record ChangeAnswered(NodeId From, RingRefusal? Refusal) : IWireMessage;

    /// <summary>
    /// Requests a reply once the receiver has applied a ring of at least this epoch, which the sender already has. The reply is
    /// <see cref="EpochReached"/>.
    /// </summary>
    public sealed record AskEpoch(NodeId From, RingEpoch AtLeast) : IWireMessage;

    /// <summary>The sender has applied the epoch, and refuses requests from earlier epochs.</summary>
    public sealed record EpochReached(NodeId From, RingEpoch Epoch) : IWireMessage;

    /// <summary>
    /// Offers the hints held for the receiver, and requests the amount that it can accept now. The reply is
    /// <see cref="HintQuota"/>.
    /// </summary>
    /// <param name="From">The node that holds the hints.</param>
    /// <param name="Hints">The number of hints on offer.</param>
    /// <param name="Bytes">Their total size.</param>
    /// <param name="First">The size of the oldest hint. It is sent first, so a smaller allowance is useless.</param>
    public sealed record HintQuotaRequest(NodeId From, int Hints, long Bytes, int First) : IWireMessage;

    /// <summary>The number of hints and bytes that the sender accepts. Zero means retry later.</summary>
    public sealed record HintQuota(NodeId From, int Hints, long Bytes) : IWireMessage;

    /// <summary>
    /// Reports that a primary will not get a hint of the sender. The receiver must compare the partition with that primary when
    /// it returns, or with the others if it is that primary. The reply is <see cref="RangeMarked"/>.
    /// </summary>
    public sealed record RangeDirty(NodeId From, NodeId Primary, PartitionId Partition) : IWireMessage;

    /// <summary>Confirms that the partition will be compared as soon as the primary is reachable.</summary>
    public sealed record RangeMarked(NodeId From) : IWireMessage;

    /// <summary>
    /// Asks in which of these buckets the receiver holds live keys as a fallback. The reply is <see cref="HintsFound"/>.
    /// </summary>
    public sealed record FindHints(ImmutableArray<BucketName> Buckets) : IWireMessage;

    public sealed record HintsFound(NodeId From, ImmutableArray<BucketName> Buckets) : IWireMessage;

    /// <summary>
    /// Proposes to form the Akka.NET cluster, and asks whether the receiver will join it. The reply is
    /// <see cref="BootstrapResponse"/>.
    /// </summary>
    public sealed record BootstrapRequest(NodeId From, uint Round) : IWireMessage;

    /// <summary>The reply to one round of <c>BootstrapRequest</c>.</summary>
    public sealed record BootstrapResponse(NodeId From, uint Round, BootstrapReply Answer) : IWireMessage;
}
