using System.Text.Json.Serialization;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence.Projections;

/// <summary>A projection's stored progress. Each commit replaces it. The names of the properties are stored, as JSON.</summary>
/// <param name="Tag">The tag that the offset belongs to; null for all events.</param>
/// <param name="Offset">The offset of the last handled event.</param>
internal sealed record ProjectionPosition(string? Tag, long Offset)
{
    /// <summary>The journal that the offset belongs to; null before the first commit, and in a position of 0.5.0.</summary>
    public JournalIdentity? Journal { get; init; }

    /// <summary>
    /// Missing events up to this offset are not reported: they were gone when the pass began, or their gap has been checked.
    /// Null before the first commit of a pass, and in a position of 0.5.0.
    /// </summary>
    public long? CheckedTo { get; init; }

    /// <summary>The epoch of the journal's last rewind before this commit, or null.</summary>
    public string? Rewind { get; init; }

    /// <summary>An offset whose event the journal has lost, and whose defect has been stored; or null.</summary>
    public long? LostOffset { get; init; }

    /// <summary>The offset after which the projection expects an event for every offset.</summary>
    [JsonIgnore]
    public long Passed => Math.Max(Offset, CheckedTo ?? 0);

    /// <summary>Distinguishes the same offset before and after a rebuild.</summary>
    public int Rebuilds { get; init; }

    /// <summary>Whether a rebuild has yet to delete the earlier keys.</summary>
    public bool IsClearing { get; init; }

    /// <summary>One key from each partition in which the last commit may have created keys.</summary>
    public IReadOnlyList<string> NewKeys { get; init; } = [];

    public bool IsSameAs(ProjectionPosition other) =>
        (Tag, Offset, CheckedTo, Rebuilds, IsClearing)
        == (other.Tag, other.Offset, other.CheckedTo, other.Rebuilds, other.IsClearing);
}
