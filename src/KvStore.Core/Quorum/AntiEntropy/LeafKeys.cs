using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>The result of one <see cref="ExchangeEffect.ListKeys"/>. Storage may stop before the end of the range.</summary>
/// <param name="Entries">All keys of the leaves in the examined part of the range, in order. There may be none.</param>
/// <param name="Through">The last key examined, which may be in another leaf; null if the whole range was examined.</param>
internal sealed record LeafKeys(IReadOnlyList<KeyHash> Entries, BucketKey? Through)
{
    /// <summary>Whether damage has ended the listing, so that even intact keys behind it are missing.</summary>
    public bool HasHoles { get; init; }

    /// <summary>The stored size of each entry's state, in bytes; null if the sizes are unknown.</summary>
    public IReadOnlyList<int>? Sizes { get; init; }
}
