using KvStore.Core.Identity;

namespace KvStore.Node.Coordination;

/// <summary>
/// A cache of the leaders of strong keys that have no pending requests, with the state that their next round needs. It has two
/// generations: entries are added to the young one, and when that is full, it replaces the old one. Owned by
/// <see cref="StrongLeadersActor"/>.
/// </summary>
internal sealed class IdleLeaders
{
    private const int MaxPerGeneration = 32 * 1024;
    private const int MaxBytesPerGeneration = 16 * 1024 * 1024;
    private const int OverheadBytes = 256;

    private Dictionary<BucketKey, StrongLeader> _young = [];
    private Dictionary<BucketKey, StrongLeader> _old = [];
    private long _bytes;

    /// <summary>Removes and returns the key's leader, or returns null if it is not cached.</summary>
    public StrongLeader? Take(BucketKey key)
    {
        if (!_young.Remove(key, out var leader)) return _old.Remove(key, out leader) ? leader : null;
        _bytes -= leader.CachedBytes;
        return leader;
    }

    public void Add(StrongLeader leader)
    {
        _young.Add(leader.Key, leader);
        _bytes += leader.CachedBytes = leader.Register.CachedValueBytes + OverheadBytes;
        if (_young.Count < MaxPerGeneration && _bytes < MaxBytesPerGeneration) return;
        (_old, _young, _bytes) = (_young, [], 0);
    }

    public void Clear()
    {
        _young.Clear();
        _old.Clear();
        _bytes = 0;
    }
}
