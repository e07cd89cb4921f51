using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Holds the <see cref="RecentRequests"/> of all replicas of a node, and evicts the oldest first. A limit for each partition
/// would be either too low for a busy one or too high for all together. Thread-safe.
/// </summary>
/// <param name="maxBytes">The limit on its memory.</param>
internal sealed class RequestTable(long maxBytes)
{
    /// <summary>The memory of one request, with the unused slots of the dictionary.</summary>
    public const int EntryBytes = 128;

    public static readonly TimeSpan KeepFor = TimeSpan.FromMinutes(10);

    private readonly int _capacity = (int)(maxBytes / EntryBytes);
    private readonly Lock _gate = new();
    private readonly Dictionary<Entry, Dot> _dots = [];
    private readonly Queue<(Entry Entry, TimeSpan At)> _order = [];
    private long _owners;

    /// <summary>Returns an id that has no requests.</summary>
    public long NewOwner() => Interlocked.Increment(ref _owners);

    public bool TryFind(long owner, RequestId request, out Dot dot)
    {
        lock (_gate) return _dots.TryGetValue(new Entry(owner, request), out dot);
    }

    public void Remove(long owner, RequestId request)
    {
        lock (_gate) _dots.Remove(new Entry(owner, request));
    }

    public void Add(long owner, RequestId request, Dot dot, TimeSpan now)
    {
        var entry = new Entry(owner, request);
        lock (_gate)
        {
            while (_order.TryPeek(out var oldest) && (_order.Count == _capacity || now - oldest.At > KeepFor))
                _dots.Remove(_order.Dequeue().Entry);
            if (_order.Count == _order.Capacity) Grow();
            if (_dots.TryAdd(entry, dot)) _order.Enqueue((entry, now));
        }
    }

    /// <summary>The collections would otherwise grow to twice the capacity.</summary>
    private void Grow()
    {
        var size = Math.Min(_capacity, 4 * (_order.Count + 4));
        _order.TrimExcess(size);
        _dots.EnsureCapacity(size);
    }

    private readonly record struct Entry(long Owner, RequestId Request);
}
