using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;

namespace KvStore.Node.Disk;

/// <summary>Selects the keys of a partition to list: by leaves of its hash tree, or by a predicate on their states.</summary>
/// <param name="Level">The tree level of the leaves.</param>
/// <param name="Leaves">The leaves; null for all keys.</param>
/// <param name="Max">The maximum number of keys.</param>
internal sealed record ListingFilter(int Level, IReadOnlySet<int>? Leaves, int Max)
{
    private const int KeyBytesPerMessage = 1 << 20;

    /// <summary>A predicate on the state; null matches all. It runs on the reader's thread.</summary>
    public Func<SiblingSet, bool>? If { get; init; }

    /// <summary>The range of keys to list. The listing is in key order.</summary>
    public KeyRange Range { get; init; } = KeyRange.All;

    /// <summary>The listing stops once it has read records of this size, whether or not they match.</summary>
    public long MaxReadBytes { get; init; } = long.MaxValue;

    /// <summary>The listing stops once the matching keys have this size.</summary>
    public long MaxKeyBytes { get; init; } = long.MaxValue;

    public static ListingFilter Of(ExchangeEffect.ListKeys list) =>
        new(list.Level, list.Leaves.ToHashSet(), list.Most) { Range = list.Range, MaxKeyBytes = KeyBytesPerMessage };

    public static ListingFilter Where(Func<SiblingSet, bool> isWanted) => new(0, Leaves: null, int.MaxValue) { If = isWanted };
}
