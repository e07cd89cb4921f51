using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>The storage for the pages of a partition's large objects.</summary>
internal interface IPageStore
{
    /// <summary>The node that stores the pages.</summary>
    NodeId Holder { get; }

    /// <summary>Returns a page's bytes; null if it is missing or damaged. May block on the disk.</summary>
    /// <exception cref="CellsException">The disk read failed.</exception>
    byte[]? Read(BucketKey key, long page);
}

/// <summary>Reads the pages of one state of one object, and caches the latest ones. Not thread-safe.</summary>
internal sealed class PageReader(IPageStore store, BucketKey key)
{
    private const int MaxCachedBytes = 1024 * 1024;

    private readonly Dictionary<long, CellNode> _cache = [];
    private long _cachedBytes;

    /// <summary>Null for no limit.</summary>
    public PageReadBudget? ReadBudget { get; set; }

    public PageReader WithoutBudget() => new(store, key);

    public CellNode Read(CellNode.Stored stored)
    {
        if (_cache.TryGetValue(stored.Page, out var node)) return node;
        if (ReadBudget?.Left <= 0) throw new CellsException(key, CellsProblem.OverBudget);
        var bytes = store.Read(key, stored.Page);
        node = bytes is null ? null : PageCodec.Read(bytes);
        if (node is null || (node.Height, node.Count, node.Sum) != (stored.Height, stored.Count, stored.Sum))
            throw new CellsException(key, CellsProblem.Damaged);
        if (_cachedBytes > MaxCachedBytes)
        {
            _cache.Clear();
            _cachedBytes = 0;
        }
        ReadBudget?.Left -= node.Bytes;
        _cachedBytes += node.Bytes;
        return _cache[stored.Page] = node;
    }
}

/// <summary>The bytes of pages that a batch may still read. Limited, because the reads block the partition.</summary>
internal sealed class PageReadBudget(long bytes)
{
    public long Left { get; set; } = bytes;
}
