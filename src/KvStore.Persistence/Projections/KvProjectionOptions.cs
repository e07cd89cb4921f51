namespace KvStore.Persistence.Projections;

/// <summary>The options of a projection. Immutable.</summary>
public sealed class KvProjectionOptions
{
    /// <summary>The tag of the events; null for all events. After a change, the projection must be rebuilt.</summary>
    public string? Tag { get; init; }

    /// <summary>The offset after which a new projection begins. It is ignored once it has an offset, and by a rebuild.</summary>
    public long StartAfter { get; init; }

    /// <summary>The journal; null for the default one, or else <see cref="KvPersistence.JournalId"/>.</summary>
    public string? JournalPluginId { get; init; }

    /// <summary>The role of the members that may run the handler; null if every member has the projection.</summary>
    public string? Role { get; init; }
}
