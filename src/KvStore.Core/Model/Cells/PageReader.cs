using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>The storage for the pages of a partition's large objects.</summary>
internal interface IPageStore
{
    /// <summary>The node that stores the pages.</summary>
    NodeId Holder { get; }

    /// <summary>Whether all nodes can read a change that removes a range, and a page with the sizes of its subtrees.</summary>
    bool HasRanges => false;

    /// <summary>Whether all nodes can read an object that has taken its pages along to another key.</summary>
    bool HasRenames => false;

    /// <summary>Returns a page's bytes; null if it is missing or damaged. May block on the disk.</summary>
    /// <exception cref="CellsException">The disk read failed.</exception>
    byte[]? Read(BucketKey key, long page);
}

/// <summary>Reads the pages of one state of one object, and caches the latest ones. Not thread-safe.</summary>
/// <param name="store">The pages.</param>
/// <param name="key">The key whose record references them.</param>
/// <param name="layout">Tells their name, if that is not the key.</param>
internal sealed class PageReader(IPageStore store, BucketKey key, PageLayout? layout = null)
{
    private const int MaxCachedBytes = 1024 * 1024;

    private readonly Dictionary<long, CellNode> _cache = [];
    private long _cachedBytes;

    /// <summary>Null for no limit.</summary>
    public PageReadBudget? ReadBudget { get; set; }

    /// <inheritdoc cref="IPageStore.HasRanges"/>
    public bool HasRanges => store.HasRanges;

    /// <inheritdoc cref="IPageStore.HasRenames"/>
    public bool HasRenames => store.HasRenames;

    public Key Key => key.Key;

    public PageReader WithoutBudget() => With(layout);

    public PageReader With(PageLayout? other) => new(store, key, other);

    /// <param name="stored">The link to the page.</param>
    /// <param name="isCharged">Whether the read counts toward the <see cref="ReadBudget"/>.</param>
    public CellNode Read(CellNode.Stored stored, bool isCharged = true)
    {
        if (_cache.TryGetValue(stored.Page, out var node)) return node;
        var budget = isCharged ? ReadBudget : null;
        if (budget?.Left <= 0) throw new CellsException(key, CellsProblem.OverBudget);
        var bytes = store.Read(layout?.Name is { } name ? key with { Key = name } : key, stored.Page);
        node = bytes is null ? null : PageCodec.Read(bytes, layout?.Renames ?? Renames.None);
        if (node is null || (node.Height, node.Count, node.Sum) != (stored.Height, stored.Count, stored.Sum))
            throw new CellsException(key, CellsProblem.Damaged);
        if (_cachedBytes > MaxCachedBytes)
        {
            _cache.Clear();
            _cachedBytes = 0;
        }
        budget?.Left -= node.Bytes;
        _cachedBytes += node.Bytes;
        return _cache[stored.Page] = node;
    }
}

/// <summary>The bytes of pages that a batch may still read. Limited, because the reads block the partition.</summary>
internal sealed class PageReadBudget(long bytes)
{
    public long Left { get; set; } = bytes;
}
