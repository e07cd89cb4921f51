namespace KvStore.Node.Memory;

/// <summary>
/// The memory that the Redis listener reserves for a value that it has not read yet. Reserving the limit for every read would
/// allow few concurrent reads on a connection, and most clusters never store a value of that size. So the estimate starts at a
/// quarter of the limit, at least 1 MiB, and rises to the largest value seen. It never falls or exceeds the limit. Thread-safe.
/// </summary>
/// <param name="limit">The node's <c>kv-store.limits.value-bytes</c>.</param>
internal sealed class ValueSizeEstimate(int limit)
{
    private const int SmallestStart = 1024 * 1024, RecentDecay = 256;

    private int _bytes = Math.Min(limit, Math.Max(SmallestStart, limit / 4));

    private long _recent = SmallestStart;

    /// <summary>The size of the values that the node's connections have recently sent or received. It falls slowly.</summary>
    public long Recent => Volatile.Read(ref _recent);

    public int Bytes => Volatile.Read(ref _bytes);

    /// <summary>Records the bytes per key of a finished command. Concurrent updates may be lost.</summary>
    public void ObserveRecent(long bytes)
    {
        var recent = Recent;
        if (Math.Max(bytes, recent - (recent / RecentDecay)) is var next && next != recent) Volatile.Write(ref _recent, next);
    }

    /// <summary>Records a value that was written or returned.</summary>
    public void Observe(int length)
    {
        var seen = Math.Min(length, limit);
        for (var known = Bytes; known < seen; known = Bytes) Interlocked.CompareExchange(ref _bytes, seen, known);
    }
}
