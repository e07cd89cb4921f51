using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Data.Backups;

/// <summary>What a node says of a checkpoint that it has taken.</summary>
/// <param name="Id">No other checkpoint of this node has it, or had.</param>
/// <param name="Node">Whose.</param>
/// <param name="EpochBefore">Of the node's ring when it began.</param>
/// <param name="Ring">The node's when it was done.</param>
/// <param name="WholePartitions">The partitions that it holds as a whole owner.</param>
/// <param name="Files">The engine's.</param>
public sealed record Checkpoint(
    string Id, NodeId Node, RingEpoch EpochBefore, Ring Ring, IReadOnlyList<int> WholePartitions, IReadOnlyList<CheckpointFile> Files)
{
    public bool WasTakenAt(RingEpoch epoch) => EpochBefore == epoch && Ring.Epoch == epoch;
}

/// <summary>A <see cref="BackupFile"/> before it was read.</summary>
public sealed record CheckpointFile(string Name, long Bytes, DateTimeOffset WrittenAt)
{
    public BackupFile With(NodeId node, string sha256) => new(Name, Bytes, WrittenAt, sha256) { Node = node };
}
