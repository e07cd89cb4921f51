using KvStore.Core.Buckets;

namespace KvStore.Core.Transactions;

/// <summary>
/// The listings and counts that wait at a replica for <see cref="PreparedPart"/>s, whose transactions may have committed. Owned
/// by one replica; not thread-safe.
/// <para>Invariant: a request waits only for the parts that were held when it arrived, so later ones cannot starve it.</para>
/// </summary>
/// <typeparam name="TRequest">The driver's handle for a request.</typeparam>
internal sealed class WaitingListings<TRequest>
{
    /// <summary>Beyond this, the oldest is dropped. Its coordinator continues without this replica, or times out.</summary>
    private const int MaxWaiting = 1024;

    private readonly List<(TRequest Request, Stack<PreparedPart> Awaited)> _waiting = [];

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Returns false if the request need not wait, because no part changes a key of its bucket.</summary>
    public bool TryAdd(TRequest request, BucketDefinition bucket, HeldParts parts)
    {
        var awaited = new Stack<PreparedPart>(
            parts.All.Where(part => part.Bucket == bucket.Name && part.IsValidIn(bucket) && part.ChangesAnyKey));
        if (awaited.Count == 0) return false;
        if (_waiting.Count == MaxWaiting) _waiting.RemoveAt(0);
        _waiting.Add((request, awaited));
        return true;
    }

    /// <summary>Removes and returns the requests whose parts have all ended.</summary>
    public List<TRequest> TakeReleased(HeldParts parts)
    {
        var released = new List<TRequest>();
        foreach (var (request, awaited) in _waiting)
        {
            while (awaited.TryPeek(out var part) && !parts.Holds(part)) awaited.Pop();
            if (awaited.Count == 0) released.Add(request);
        }

        _waiting.RemoveAll(static waiting => waiting.Awaited.Count == 0);
        return released;
    }
}
