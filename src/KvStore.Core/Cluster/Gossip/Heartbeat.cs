using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Membership;

namespace KvStore.Core.Gossip;

/// <summary>
/// A node's report about itself, spread by gossip. A later start supersedes an earlier one, and within a start the higher count
/// wins.
/// </summary>
/// <param name="Node">The reporting node.</param>
/// <param name="Start">Its durable start number, incremented at each start.</param>
/// <param name="Count">A counter that is incremented in each gossip round.</param>
/// <param name="Address">Its current address.</param>
/// <param name="Epoch">The epoch of its ring.</param>
/// <param name="Load">Always 0. It remains because it is part of the wire format.</param>
/// <param name="Suspects">The nodes that it considers unreachable; at most <see cref="MaxSuspects"/>.</param>
internal sealed record Heartbeat(
    NodeId Node, uint Start, ulong Count, string Address, RingEpoch Epoch, byte Load, ImmutableArray<NodeId> Suspects)
{
    /// <summary>The maximum number of published suspects. Further nodes are still suspected locally.</summary>
    public const int MaxSuspects = 64;

    /// <summary>The node's supported cluster version and client addresses.</summary>
    public NodeDescription Description { get; init; } = NodeDescription.None;

    /// <summary>How far its data is synced.</summary>
    public DataPosition? Position { get; init; }

    /// <summary>The version of this heartbeat.</summary>
    public HeartbeatDigest Digest => new(Node, Start, Count);
}

/// <summary>The version of a heartbeat, without its content.</summary>
internal readonly record struct HeartbeatDigest(NodeId Node, uint Start, ulong Count)
{
    /// <summary>Whether this version is newer than another one of the same node.</summary>
    public bool IsNewerThan(HeartbeatDigest other) =>
        Start != other.Start ? Start > other.Start : Count > other.Count;
}
