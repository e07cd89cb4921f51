namespace KvStore.Node.Memory;

/// <summary>
/// Detects that live objects nearly fill the heap. A replica or a leader works for the clients of all nodes, which its own
/// <see cref="RequestMemory"/> does not cover. It refuses large replies and long commands before the heap runs out. Thread-safe.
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
    private long _live;

    /// <summary>The other half is for fragmentation, and for the work that has begun.</summary>
    public bool IsFull() => IsAbove(limit / 2, needsProof: false);

    /// <summary>Whether even work that has begun must end. Garbage alone never causes that.</summary>
    public bool IsExhausted() => IsAbove(limit / 3 * 2, needsProof: true);

    private bool IsAbove(long mark, bool needsProof)
    {
        if (used() <= mark) return false;
        lock (_gate)
        {
            if (_collectedAt is not { } last || time.GetElapsedTime(last) >= CollectEvery || (needsProof && _live <= mark))
            {
                collect();
                (_collectedAt, _live) = (time.GetTimestamp(), used());
            }
            return used() > mark;
        }
    }
}
