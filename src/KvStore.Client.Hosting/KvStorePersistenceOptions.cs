using Akka.Persistence.Hosting;

namespace KvStore.Hosting;

/// <summary>The options of the journal, the snapshot store and the read journal.</summary>
public sealed class KvStorePersistenceOptions
{
    internal const string DefaultIdentifier = "kvstore";

    /// <summary>
    /// The last part of the three plugin ids: letters, digits, hyphens and underscores. Each journal needs its own. With any
    /// other than <c>kvstore</c>, the default bucket is <c>journal-IDENTIFIER</c>.
    /// </summary>
    public string PluginIdentifier { get; set; } = DefaultIdentifier;

    /// <summary>The value for a persistent actor's <c>JournalPluginId</c>.</summary>
    public string JournalPluginId => $"akka.persistence.journal.{PluginIdentifier}";

    /// <summary>The value for a persistent actor's <c>SnapshotPluginId</c>.</summary>
    public string SnapshotPluginId => $"akka.persistence.snapshot-store.{PluginIdentifier}";

    /// <summary>The argument of <c>ReadJournalFor</c>.</summary>
    public string QueryPluginId => $"akka.persistence.query.journal.{PluginIdentifier}";

    /// <summary>A separate cluster; null for the node of this actor system.</summary>
    public KvStoreClusterOptions? Cluster { get; set; }

    /// <summary>The strong bucket that holds the events and snapshots. It is created at the first use.</summary>
    public string Bucket { get => BucketOption.Get(DefaultBucket); set => BucketOption.Set(value); }

    /// <summary>
    /// The number of slices, each of which has one leader: a power of two, at most 128. If it is set, an existing journal must
    /// have this number.
    /// </summary>
    public int Slices { get => SlicesOption.Get(8); set => SlicesOption.Set(value); }

    /// <summary>Whether there is an index for the queries of all events. If it is set, an existing journal must agree.</summary>
    public bool IndexAllEvents { get => IndexAllEventsOption.Get(true); set => IndexAllEventsOption.Set(value); }

    /// <summary>How long a request is repeated while the cluster does not answer.</summary>
    public TimeSpan Timeout { get => TimeoutOption.Get(TimeSpan.FromSeconds(20)); set => TimeoutOption.Set(value); }

    /// <summary>
    /// Whether persistent actors use these plugins unless they name others. If there is another default journal, it must be set,
    /// except for a journal with its own <see cref="PluginIdentifier"/>, which then leaves the default unchanged.
    /// </summary>
    public bool IsDefault { get => IsDefaultOption.Get(true); set => IsDefaultOption.Set(value); }

    /// <summary>Adds event adapters, such as those that tag events.</summary>
    public Action<AkkaPersistenceJournalBuilder>? ConfigureJournal { get; set; }

    internal string DefaultBucket => PluginIdentifier == DefaultIdentifier ? "journal" : $"journal-{PluginIdentifier}";

    internal OptionValue<string> BucketOption { get; } = new();

    internal OptionValue<int> SlicesOption { get; } = new();

    internal OptionValue<bool> IndexAllEventsOption { get; } = new();

    internal OptionValue<TimeSpan> TimeoutOption { get; } = new();

    internal OptionValue<bool> IsDefaultOption { get; } = new();
}
