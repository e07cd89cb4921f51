namespace KvStore.Core.Leaders;

/// <summary>
/// Limits the memory of a shard's <see cref="ReplyCache"/>s together. Beyond the limit it evicts the oldest replies of all of
/// them, so that a busy partition keeps its recent replies and an idle one releases its memory. Callers hold <see cref="Gate"/>.
/// </summary>
/// <param name="maxBytes">The limit.</param>
internal sealed class ReplyBudget(long maxBytes)
{
    private readonly HashSet<ReplyCache> _caches = [];

    /// <summary>Also guards every cache, because any replica may evict from it.</summary>
    public Lock Gate { get; } = new();

    public long Used { get; set; }

    /// <summary>Includes a cache in the evictions, until one of them finds it empty.</summary>
    public void Track(ReplyCache cache) => _caches.Add(cache);

    /// <summary>Enforces the limit, after a cache has grown.</summary>
    public void Enforce(TimeSpan now)
    {
        if (Used <= maxBytes) return;
        // Evicting more than necessary makes these passes rare.
        for (var maxAge = ReplyCache.KeepFor; Used > maxBytes * 3 / 4; maxAge /= 2)
        {
            foreach (var each in _caches) each.Evict(upTo: maxAge == TimeSpan.Zero ? TimeSpan.MaxValue : now - maxAge);
        }
        // An empty cache was just swept, so it is charged nothing.
        _caches.RemoveWhere(each => each.Count == 0);
    }
}
