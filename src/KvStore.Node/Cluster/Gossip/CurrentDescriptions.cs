using System.Collections.Immutable;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Node.Gossip;

/// <summary>
/// The node descriptions received since this node started. The gossip actor writes the peers' descriptions, and the host writes
/// this node's own. Readable from any thread.
/// </summary>
internal sealed class CurrentDescriptions
{
    private volatile ImmutableDictionary<NodeId, NodeDescription> _gossiped = ImmutableDictionary<NodeId, NodeDescription>.Empty;
    private volatile NodeDescription _own = NodeDescription.None;
    private volatile DiskUse? _ownDisk;
    private volatile IReadOnlyList<NodeId> _ownHintsFor = [];
    private volatile bool _isDrained;
    private volatile CopyLag? _ownLag;

    /// <summary>This node's description, which is sent with its next heartbeat.</summary>
    public NodeDescription Own
    {
        get => _own;
        internal set => _own = value;
    }

    /// <summary>The part of this node's description that the ring owner writes.</summary>
    public DiskUse? OwnDisk
    {
        get => _ownDisk;
        set => _ownDisk = value;
    }

    /// <summary>The part of this node's description that the hint actor writes.</summary>
    public IReadOnlyList<NodeId> OwnHintsFor
    {
        get => _ownHintsFor;
        set => _ownHintsFor = value;
    }

    /// <summary>Written by the hint actor too.</summary>
    public bool IsDrained
    {
        get => _isDrained;
        set => _isDrained = value;
    }

    /// <summary>The part of this node's description that the anti-entropy actor writes; null until it has started.</summary>
    public CopyLag? OwnLag
    {
        get => _ownLag;
        set => _ownLag = value;
    }

    /// <summary>Returns a node's description, or null if none has been received.</summary>
    public NodeDescription? Of(NodeId node) => _gossiped.GetValueOrDefault(node);

    internal void Publish(ImmutableDictionary<NodeId, NodeDescription> gossiped) => _gossiped = gossiped;
}
