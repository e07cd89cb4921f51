using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using KvStore.Core.Identity;

namespace KvStore.Node.Maintenance;

/// <summary>
/// Starts this node's shard region "partition" and wakes partition timers. A timer exists only after it has been woken.
/// </summary>
internal static class PartitionSharding
{
    public const string TypeName = "partition";

    private const string Wake = "wake";

    /// <summary>Starts the region. A timer has no state to lose, so it is simply stopped when it moves.</summary>
    public static Task<IActorRef> Start(
        ActorSystem system, int partitions, MaintenanceTasks tasks, TimeSpan interval, PartitionAllocation allocation) =>
        ClusterSharding.Get(system).StartAsync(
            TypeName,
            id =>
                PartitionTimer.Props(new PartitionId(int.Parse(id, CultureInfo.InvariantCulture)), partitions, tasks, interval),
            // With an application's state-store-mode = persistence, the coordinator would write to the application's journal.
            ClusterShardingSettings.Create(system).WithPassivateIdleAfter(TimeSpan.Zero)
                .WithJournalPluginId("akka.persistence.journal.inmem")
                .WithSnapshotPluginId("akka.persistence.snapshot-store.inmem"),
            new OneShardEach(),
            allocation,
            PoisonPill.Instance);

    /// <summary>
    /// Creates the timers of these partitions if they are not running. Entities are not remembered, so call it periodically.
    /// </summary>
    public static void WakeTimers(IActorRef region, IEnumerable<PartitionId> partitions)
    {
        ArgumentNullException.ThrowIfNull(region);
        ArgumentNullException.ThrowIfNull(partitions);
        foreach (var partition in partitions)
            region.Tell(new ShardingEnvelope(PartitionAllocation.ShardOf(partition), Wake), ActorRefs.NoSender);
    }

    /// <summary>Makes each partition its own shard. Timers receive only envelopes.</summary>
    private sealed class OneShardEach : IMessageExtractor
    {
        public string? EntityId(object message) => null;

        public object? EntityMessage(object message) => message;

        [Obsolete("Use ShardId(EntityId, object) instead.")]
        public string? ShardId(object message) => null;

        public string ShardId(string entityId, object? messageHint = null) => entityId;
    }
}
