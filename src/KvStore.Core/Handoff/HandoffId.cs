using KvStore.Core.Identity;

namespace KvStore.Core.Handoff;

/// <summary>Identifies one stream by its partition, source, receiver and the epoch of its move.</summary>
internal readonly record struct HandoffId(PartitionId Partition, NodeId Source, NodeId Receiver, RingEpoch Epoch);
