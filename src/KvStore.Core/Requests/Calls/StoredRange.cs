using KvStore.Core.Identity;

namespace KvStore.Core.Calls;

/// <summary>Makes a listing return the states of a partition in stored order, as a <see cref="StoredPage"/>.</summary>
/// <param name="After">The key after which the page begins; none for the first page.</param>
internal sealed record StoredRange(Key After)
{
    /// <summary>Matching a longer pattern against every key could take long.</summary>
    public const int MaxPatternBytes = 128;

    /// <summary>A glob pattern that the keys must match, or none.</summary>
    public Key Pattern { get; init; }

    /// <summary>Whether the replica only confirms another one's states, and sends their hashes.</summary>
    public bool OmitsStates { get; init; }
}
