using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>A contiguous range of a partition's keys. An exchange lists keys one range at a time.</summary>
/// <param name="After">The exclusive lower bound; null for none.</param>
/// <param name="Through">The inclusive upper bound; null for none.</param>
internal readonly record struct KeyRange(BucketKey? After, BucketKey? Through)
{
    public static readonly KeyRange All = new(null, null);

    public bool Contains(BucketKey key) => !(key <= After) && !IsBeyond(key);

    /// <summary>Whether a key is above the upper bound.</summary>
    public bool IsBeyond(BucketKey key) => key > Through;
}
