using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence;

/// <summary>
/// Runs each sharded entity on the embedded node that leads its events, so that a write needs no extra network hop. Give a shard
/// region both an <see cref="Extractor"/> and an <see cref="AllocationStrategy"/>.
/// </summary>
public static class KvSharding
{
    /// <summary>Returns the id of a persistence id's shard, of which there are 128. It never changes.</summary>
    public static string ShardIdOf(string persistenceId) =>
        JournalLayout.ShardOf(System.Text.Encoding.UTF8.GetBytes(persistenceId)).ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns a message extractor whose shards are those of <see cref="ShardIdOf"/>.</summary>
    /// <param name="entityIdOf">Returns a message's entity, or null if it has none. A <see cref="ShardingEnvelope"/> names its
    /// entity itself.</param>
    /// <param name="persistenceIdOf">Returns an entity's persistence id.</param>
    public static IMessageExtractor Extractor(Func<object, string?> entityIdOf, Func<string, string> persistenceIdOf) =>
        new ByPersistenceId(entityIdOf, persistenceIdOf);

    /// <summary>
    /// Returns a strategy that allocates each shard to the leader of its events, and moves it when the ring changes. If no
    /// node of the store hosts the region, it balances the shards as Akka.NET does by default.
    /// </summary>
    /// <param name="system">The actor system.</param>
    /// <param name="journalPluginId">The entities' journal.</param>
    public static IShardAllocationStrategy AllocationStrategy(
        ActorSystem system, string journalPluginId = KvPersistence.JournalId) =>
        new LeaderAllocation(JournalStore.Of(system, journalPluginId));

    private sealed class ByPersistenceId(Func<object, string?> entityIdOf, Func<string, string> persistenceIdOf)
        : IMessageExtractor
    {
        public string? EntityId(object message) => entityIdOf(message);

        public object? EntityMessage(object message) => message;

        [Obsolete("Use ShardId(EntityId, object) instead.")]
        public string? ShardId(object message) => EntityId(message) is { } entityId ? ShardId(entityId, message) : null;

        public string ShardId(string entityId, object? messageHint = null) => ShardIdOf(persistenceIdOf(entityId));
    }
}
