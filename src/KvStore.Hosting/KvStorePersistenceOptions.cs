using Akka.Persistence.Hosting;

namespace KvStore.Hosting;

/// <summary>The options of the journal, the snapshot store and the read journal.</summary>
public sealed class KvStorePersistenceOptions
{
    /// <summary>A separate cluster; null for the node of this actor system.</summary>
    public KvStoreClusterOptions? Cluster { get; set; }

    /// <summary>The strong bucket that holds the events and snapshots. It is created at the first use.</summary>
    public string Bucket { get; set; } = "journal";

    /// <summary>
    /// The number of slices, each of which has one leader: a power of two, at most 128. Used only when the journal is created.
    /// </summary>
    public int Slices { get; set; } = 8;

    /// <summary>Whether there is an index for the queries of all events. Used only when the journal is created.</summary>
    public bool IndexAllEvents { get; set; } = true;

    /// <summary>How long a request is repeated while the cluster does not answer.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>Whether persistent actors use these plugins unless they name others.</summary>
    public bool IsDefault { get; set; } = true;

    /// <summary>Adds event adapters, such as those that tag events.</summary>
    public Action<AkkaPersistenceJournalBuilder>? ConfigureJournal { get; set; }
}
