using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Backups.Full;

/// <summary>The result of a <see cref="ClusterCut"/>: one checkpoint of each node, with its log up to the cut.</summary>
internal sealed record ClusterCheckpoints(Ring Ring, Moment Cut, IReadOnlyList<ClusterCheckpoints.Part> Parts)
{
    /// <param name="Checkpoint">The node's checkpoint, whose files are not copied yet.</param>
    /// <param name="Log">The stored log from the checkpoint to the node's seal.</param>
    /// <param name="WholePartitions">The partitions of which the node is a complete primary at the end of the log.</param>
    internal sealed record Part(Checkpoint Checkpoint, CopyLog Log, IReadOnlyList<int> WholePartitions)
    {
        public NodeId Node => Checkpoint.Node;
    }
}
