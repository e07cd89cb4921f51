using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;

namespace KvStore.Backups.Full;

/// <summary>A node's promise that a durable prefix of its commit log has all its writes below a stamp.</summary>
/// <param name="Node">The node.</param>
/// <param name="DataSet">The id of its data set.</param>
/// <param name="Sequence">The end of the prefix.</param>
/// <param name="Stamp">Above the requested stamp. The prefix has a mark at or above it.</param>
/// <param name="Time">The node's time at that stamp.</param>
/// <param name="Ring">The node's ring just after the seal.</param>
/// <param name="WholePartitions">The partitions of which it was a complete primary then.</param>
internal sealed record LogSeal(
    NodeId Node, ulong DataSet, ulong Sequence, long Stamp, DateTimeOffset Time, Ring Ring, IReadOnlyList<int> WholePartitions);
