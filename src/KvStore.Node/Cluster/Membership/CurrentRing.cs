using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Membership;

/// <summary>
/// The newest ring that this node knows to be decided. Only the ring owner writes it, once the ring is on disk; any thread may
/// read it. A request reads it once and uses that ring throughout.
/// </summary>
internal sealed class CurrentRing
{
    private volatile Ring? _ring;

    /// <summary>The ring, or null if the node is not yet a member and serves no requests.</summary>
    public Ring? Value => _ring;

    /// <summary>
    /// Called with each ring before it is published, for what must be in force once the node confirms the ring.
    /// </summary>
    public Action<Ring>? BeforePublish { get; set; }

    internal void Publish(Ring ring)
    {
        BeforePublish?.Invoke(ring);
        _ring = ring;
    }

    /// <summary>Published on the event stream after <see cref="Value"/> has changed.</summary>
    public sealed record RingChanged(Ring Ring) : ILocalMessage;

    /// <summary>
    /// Published on the event stream for a ring whose cluster version is unsupported. The node must not serve, vote on or store
    /// it.
    /// </summary>
    public sealed record Outgrown(Ring Ring, int Highest) : ILocalMessage
    {
        /// <summary>The message for the operator.</summary>
        public string Message =>
            $"The cluster version is {Ring.Level}, and this release of KvStore supports version {Highest} at most. "
            + "This node stops with its data intact. Start it with the release that the other nodes run.";

        /// <summary>The message for when the release supports the version, but a setting holds the node back.</summary>
        internal string MessageWhenHeld =>
            $"The cluster version is {Ring.Level}, and kv-store.node.max-cluster-version holds this node at version {Highest}. "
            + "The version cannot be lowered. This node stops with its data intact. Start it without that setting.";
    }

    /// <summary>Published on the event stream if the cluster that this node would join has a ring that is not served.</summary>
    public sealed record TooOld(Ring Ring) : ILocalMessage
    {
        /// <summary>The message for the operator.</summary>
        public string Message =>
            $"This node cannot take part in its cluster: {ClusterVersion.WhyNotServed(Ring)}. It stops with its data intact. "
            + "Finish the upgrade of the members to release 0.5.0, or stop them all and start them with this release.";
    }

    /// <summary>Published on the event stream for a peer that runs with a ring that is not served. Its link refuses it.</summary>
    public sealed record PeerTooOld(NodeId Peer, Ring Ring) : ILocalMessage, IDeadLetterSuppression
    {
        /// <summary>The reason of the refusal, which both nodes log.</summary>
        public string Reason =>
            $"node {Peer} runs an earlier release: {ClusterVersion.WhyNotServed(Ring)}. "
            + "Stop that node, and start it with the release of the upgraded nodes";
    }

    /// <summary>Published on the event stream when this node is no longer in the ring and has nothing left to serve.</summary>
    public sealed record Excluded(Ring Ring) : ILocalMessage;
}
