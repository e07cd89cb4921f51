using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>
/// Keeps the decoded pages of the large objects that the replicas of a shard have changed most recently. A change of a hot
/// collection would otherwise read and decode each page on its path. Thread-safe, because replicas may run on workers.
/// <para>Invariant: a cached page equals the last one that went to storage under its number. Pages therefore enter only with a
/// store, and never with a read or a proposal. Whoever deletes pages in another way calls <see cref="Clear"/>.</para>
/// </summary>
/// <param name="maxBytes">The limit on the estimated memory of all objects.</param>
internal sealed class PageCache(long maxBytes)
{
    /// <summary>The memory of a decoded cell or child, apart from its name and value.</summary>
    private const int EntryBytes = 160;

    /// <summary>The charge for remembering an object. It limits how long ago the first of two changes may be.</summary>
    private const int ObjectBytes = 8 * 1024;

    private readonly Dictionary<BucketKey, LinkedListNode<CachedObject>> _objects = [];

    /// <summary>The objects, beginning with the one that was changed longest ago.</summary>
    private readonly LinkedList<CachedObject> _byChange = [];

    private readonly Lock _lock = new();

    /// <summary>The estimated memory of all objects.</summary>
    public long Bytes { get; private set; }

    public CellNode? Find(BucketKey key, long page)
    {
        lock (_lock)
            return _objects.TryGetValue(key, out var cached) ? cached.Value.Pages.GetValueOrDefault(page) : null;
    }

    /// <summary>Applies the pages that a change of a large object sends to storage.</summary>
    /// <param name="key">The object's key.</param>
    /// <param name="batch">The pages.</param>
    /// <param name="cells">The object after the change.</param>
    public void OnChanged(BucketKey key, PageBatch batch, CellMap cells)
    {
        Invariant.Check(batch.DeletesFrom is null, "a change deletes its pages one by one");
        lock (_lock)
        {
            if (_objects.TryGetValue(key, out var cached))
            {
                _byChange.Remove(cached);
                _byChange.AddLast(cached);
                Apply(cached.Value, batch, keepsLeaves: DecodedBytesOf(cells) <= maxBytes);
            }
            else
            {
                // Most objects are not changed again soon. Their pages would only displace others, and burden the collector.
                Add(key);
            }

            while (Bytes > maxBytes)
                Remove(_byChange.First!.Value.Key);
        }
    }

    public void Forget(BucketKey key)
    {
        lock (_lock)
            Remove(key);
    }

    public void Clear()
    {
        lock (_lock)
        {
            _objects.Clear();
            _byChange.Clear();
            Bytes = 0;
        }
    }

    private static long DecodedBytesOf(CellNode node) => (2 * node.Bytes) + (node.Entries * EntryBytes);

    private static long DecodedBytesOf(CellMap cells)
    {
        var entries = 0L;
        foreach (var root in cells.Layout!.Roots)
            entries += root.Count;

        // The branches add about a tenth, and a sorted set has each member in two trees.
        return 5 * ((3 * cells.Bytes) + (entries * EntryBytes)) / 4;
    }

    private void Add(BucketKey key)
    {
        // The key may be a slice of a large message, which the cache would keep alive.
        var copy = new BucketKey(key.Bucket, Key.Create(key.Key.Span.ToArray()));
        _objects.Add(copy, _byChange.AddLast(new CachedObject(copy)));
        Bytes += ObjectBytes;
    }

    private void Remove(BucketKey key)
    {
        if (!_objects.Remove(key, out var cached))
            return;
        _byChange.Remove(cached);
        Bytes -= cached.Value.Bytes;
    }

    /// <param name="cached">The object.</param>
    /// <param name="batch">Its changed pages.</param>
    /// <param name="keepsLeaves">False for an object that does not fit. Its branches fit, and every change needs them.</param>
    private void Apply(CachedObject cached, PageBatch batch, bool keepsLeaves)
    {
        Bytes -= cached.Bytes;
        foreach (var (page, _) in batch.Pages)
        {
            if (cached.Pages.Remove(page, out var replaced))
                cached.Bytes -= DecodedBytesOf(replaced);
        }

        foreach (var (page, node) in batch.Written)
        {
            // A larger leaf is one large value, which is cheap to decode, and has not been copied out of its message.
            var isKept = node is CellNode.Branch || (keepsLeaves && node.Bytes <= CellNode.MaxSharedPageBytes);
            if (!isKept)
                continue;
            cached.Pages.Add(page, node);
            cached.Bytes += DecodedBytesOf(node);
        }

        Bytes += cached.Bytes;
    }

    private sealed class CachedObject(BucketKey key)
    {
        public BucketKey Key => key;

        public Dictionary<long, CellNode> Pages { get; } = [];

        public long Bytes { get; set; } = ObjectBytes;
    }
}
