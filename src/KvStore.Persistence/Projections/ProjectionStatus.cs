namespace KvStore.Persistence.Projections;

/// <summary>A projection's progress. Immutable.</summary>
public sealed class ProjectionStatus
{
    /// <summary>The offset of the last event whose writes are committed.</summary>
    public long Offset { get; init; }

    /// <summary>The last offset of the tag, or of all events. Offsets may have gaps.</summary>
    public long LastOffset { get; init; }

    /// <summary>
    /// The number of stored events after <see cref="Offset"/>, counted up to 10,000. At least 1 while a rebuild deletes keys,
    /// or while the projection has yet to pass a gap in the offsets.
    /// </summary>
    public int Lag { get; init; }

    /// <summary>
    /// Why the projection's last attempt failed, or why its keys may be wrong: it has missed deleted events, or has handled
    /// events that the journal has lost. Null if there is no problem.
    /// </summary>
    public string? Problem { get; init; }
}
