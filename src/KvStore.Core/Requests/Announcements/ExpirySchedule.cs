using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// The keys that expire within the next seconds, from scans of the due index and from the writes since. One owner; not
/// thread-safe.
/// <para>Invariant: the expiry of one state is returned once.</para>
/// </summary>
internal sealed class ExpirySchedule
{
    public const int MaxKeys = 200_000;

    /// <summary>How far a scan looks ahead, in milliseconds. Scans begin about once a second.</summary>
    public const long Horizon = 2500;

    /// <summary>A state that is stored this long after its expiry is an old copy, whose expiry was announced before.</summary>
    private const long MaxDelay = 2000;

    private readonly Dictionary<BucketKey, StoredVersion> _keys = [];
    private readonly PriorityQueue<BucketKey, long> _order = new();
    private readonly RecentVersions _taken = new();

    /// <summary>The earliest time at which a key may be due; null if there is none.</summary>
    public long? NextAt => _order.TryPeek(out _, out var at) ? at : null;

    /// <summary>Whether a write with this expiry must be reported, because a scan may have passed its time already.</summary>
    public static bool IsNear(long expiresAt, long now) => expiresAt > now - MaxDelay && expiresAt <= now + 2 * Horizon;

    /// <summary>Records a key's new state. Returns false if the schedule is full.</summary>
    public bool OnStored(in StoredVersion state, long now)
    {
        if (IsNear(state.ExpiresAt, now)) return Put(state);
        _keys.Remove(state.Key);
        return true;
    }

    /// <summary>Records a scanned state, unless a write has reported the key. Returns false if it is full.</summary>
    public bool OnScanned(in StoredVersion state) => _keys.ContainsKey(state.Key) || Put(state);

    public void OnDeleted(BucketKey key) => _keys.Remove(key);

    public void OnFlushed(IReadOnlyList<BucketName> buckets)
    {
        foreach (var key in _keys.Keys.Where(key => buckets.Contains(key.Bucket)).ToList()) _keys.Remove(key);
    }

    public void OnTick() => _taken.OnTick();

    public void Clear()
    {
        _keys.Clear();
        _order.Clear();
    }

    /// <summary>Removes and returns a key that has expired by the given time, or returns null.</summary>
    public StoredVersion? TakeDue(long now)
    {
        while (_order.TryPeek(out var key, out var at) && at <= now)
        {
            _order.Dequeue();
            if (!_keys.TryGetValue(key, out var state) || state.ExpiresAt != at) continue;
            _keys.Remove(key);
            _taken.Add(key, state.Version);
            return state;
        }
        return null;
    }

    private bool Put(in StoredVersion state)
    {
        if (_taken.Contains(state.Key, state.Version)) return true;
        if (_keys.GetValueOrDefault(state.Key).ExpiresAt != state.ExpiresAt)
        {
            if (_order.Count >= MaxKeys) return false;
            _order.Enqueue(state.Key, state.ExpiresAt);
        }
        _keys[state.Key] = state;
        return true;
    }
}
