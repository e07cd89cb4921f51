using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// The states of keys that were seen in the last few seconds, as hashes in two generations. Forgetting one early only causes a
/// duplicate. One owner; not thread-safe.
/// </summary>
internal sealed class RecentVersions
{
    private const int TicksPerGeneration = 8, MaxPerGeneration = 256 * 1024;

    private HashSet<ulong> _newer = [], _older = [];
    private int _ticks;

    public void Add(BucketKey key, ulong version)
    {
        if (_newer.Count == MaxPerGeneration) Age();
        _newer.Add(HashOf(key, version));
    }

    public bool Contains(BucketKey key, ulong version) =>
        HashOf(key, version) is var hash && (_newer.Contains(hash) || _older.Contains(hash));

    public void OnTick()
    {
        if (++_ticks == TicksPerGeneration) Age();
    }

    private void Age()
    {
        _older = _newer;
        _newer = [];
        _ticks = 0;
    }

    private static ulong HashOf(BucketKey key, ulong version) =>
        Mix64.Fold(Mix64.Fold(StableHash.Of(key.Key.Span), (ulong)key.Bucket.GetHashCode()), version);
}
