using KvStore.Core.Identity;

namespace KvStore.Backups.Continuous;

/// <summary>What one node's disk contributes to the cuts from a stamp on, until its next state.</summary>
/// <param name="Stamp">The first cut that has this state.</param>
/// <param name="Epoch">The epoch of the newest ring on the disk.</param>
/// <param name="Whole">The partitions of which the node is a complete primary.</param>
/// <param name="Copying">The partitions whose logs are still copying their rows.</param>
internal sealed record DiskState(long Stamp, RingEpoch Epoch, PartitionSet Whole, PartitionSet Copying);
