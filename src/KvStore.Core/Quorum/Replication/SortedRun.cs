using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Recognizes an atomic store that storage may ingest as a table: restored keys that are new, ascend, and need one record each.
/// The changes of commands, which should not wait for a table's syncs, have no request ids. Not thread-safe.
/// </summary>
internal sealed class SortedRun
{
    private BucketKey _last;
    private int _keys;
    private bool _isBroken;

    public void Add(ReplicaEffect.Store store)
    {
        _isBroken = _isBroken || store is not { Before.IsEmpty: true, Pages: null, FallbackFor.Count: 0 }
            || store.Set.Siblings is not [{ Request.IsNone: false }, ..]
            || (_keys > 0 && (store.Key.Bucket != _last.Bucket || store.Key.Key <= _last.Key));
        _last = store.Key;
        _keys++;
    }

    /// <summary>Ends the store. Returns the number of its keys, or 0 if it is no such run.</summary>
    public int End()
    {
        var keys = _isBroken || _keys == 1 ? 0 : _keys;
        _last = default;
        _keys = 0;
        _isBroken = false;
        return keys;
    }
}
