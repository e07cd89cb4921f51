using KvStore.Core.Identity;

namespace KvStore.Core.Hints;

/// <summary>
/// Identifies a hint: a record that this node keeps a key's state for an unreachable primary. There is one hint per primary and
/// key, however many writes it covers, because a delivery sends the current state.
/// </summary>
internal readonly record struct HintId(NodeId Primary, PartitionId Partition, BucketKey Key);
