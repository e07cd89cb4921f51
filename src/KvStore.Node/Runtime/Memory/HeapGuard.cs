namespace KvStore.Node.Memory;

/// <summary>
/// Detects that live objects nearly fill the heap. The size of a value is known only once it has been read, so many reads of
/// large values can pass <see cref="RequestMemory"/> at once. They are then refused before the heap runs out. Thread-safe.
/// </summary>
/// <param name="limit">The limit on the heap.</param>
/// <param name="used">Returns the bytes on the heap, including garbage.</param>
/// <param name="collect">Runs a full garbage collection.</param>
/// <param name="time">The clock.</param>
internal sealed class HeapGuard(long limit, Func<long> used, Action collect, TimeProvider time)
{
    /// <summary>The least time between two collections, which stop the whole process.</summary>
    public static readonly TimeSpan CollectEvery = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private long? _collectedAt;

    /// <summary>The rest is for fragmentation, and for the writes that have been admitted.</summary>
    private bool IsAboveMark => used() > limit / 2;

    public bool IsFull()
    {
        if (!IsAboveMark) return false;
        lock (_gate)
        {
            if (_collectedAt is not { } last || time.GetElapsedTime(last) >= CollectEvery)
            {
                collect();
                _collectedAt = time.GetTimestamp();
            }
            return IsAboveMark;
        }
    }
}
