using KvStore.Core.Identity;

namespace KvStore.Node.Maintenance;

/// <summary>
/// The tasks that a partition timer triggers on its own node. Each call returns immediately and is safe to repeat.
/// </summary>
internal sealed record MaintenanceTasks(Action<PartitionId> Handoff, Action<PartitionId> Exchange, Action<PartitionId> Reap);
