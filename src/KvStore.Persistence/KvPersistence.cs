using Akka.Configuration;

namespace KvStore.Persistence;

/// <summary>The configuration of KvStore's journal, snapshot store and read journal.</summary>
public static class KvPersistence
{
    /// <summary>The journal's plugin id.</summary>
    public const string JournalId = "akka.persistence.journal.kvstore";

    /// <summary>The snapshot store's plugin id.</summary>
    public const string SnapshotStoreId = "akka.persistence.snapshot-store.kvstore";

    private static readonly Config Defaults = ConfigurationFactory.FromResource(
        "persistence.conf", typeof(KvPersistence).Assembly);

    /// <summary>Returns the fallback configuration, which also makes these the actor system's default plugins.</summary>
    public static Config DefaultConfig() => Defaults;

    /// <summary>Returns the first of KvStore's journals among the preferred, the default and the standard one, or null.</summary>
    internal static string? ChooseJournal(Config config, string? preferred) => Array.Find(
        [preferred, config.GetString("akka.persistence.journal.plugin"), JournalId],
        id => !string.IsNullOrEmpty(id) && IsJournal(config, id));

    internal static bool IsJournal(Config config, string id) =>
        config.GetString($"{id}.class")?.StartsWith(typeof(KvJournal).FullName!, StringComparison.Ordinal) == true;
}
