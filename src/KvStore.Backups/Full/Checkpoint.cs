using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;

namespace KvStore.Backups.Full;

/// <summary>A node's description of a checkpoint that it has taken.</summary>
/// <param name="Id">Unique among all checkpoints that this node has ever taken.</param>
/// <param name="Node">The node.</param>
/// <param name="EpochBefore">The epoch of the node's ring when the checkpoint started. The kv of 0.5.0 expects it.</param>
/// <param name="Ring">The node's ring when the checkpoint finished.</param>
/// <param name="WholePartitions">The partitions of which the node is a complete primary.</param>
/// <param name="Files">The engine's files.</param>
internal sealed record Checkpoint(
    string Id, NodeId Node, RingEpoch EpochBefore, Ring Ring, IReadOnlyList<int> WholePartitions,
    IReadOnlyList<CheckpointFile> Files)
{
    /// <summary>The id of the node's data set.</summary>
    public ulong DataSet { get; init; }

    /// <summary>The commit log continues the checkpoint after this sequence number.</summary>
    public ulong Sequence { get; init; }

    /// <summary>The lowest cut that it can serve; 0 if the node does not keep its commit log for the holder.</summary>
    public long Stamp { get; init; }

    /// <summary>The partitions whose logs are still copying their rows.</summary>
    public IReadOnlyList<int> CopyingPartitions { get; init; } = [];
}

/// <summary>A <see cref="BackupFile"/> whose checksum is not yet known.</summary>
internal sealed record CheckpointFile(string Name, long Bytes, DateTimeOffset WrittenAt)
{
    public BackupFile With(NodeId node, string sha256) => new(Name, Bytes, WrittenAt, sha256) { Node = node };
}
