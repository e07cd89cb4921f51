using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage.Tables;

namespace KvStore.Node.Disk;

/// <summary>
/// Brings the states of a batch's keys into the processor's cache. A lookup is a chain of cache misses, and those of several keys
/// overlap here. Owned by one actor.
/// </summary>
internal sealed class StatePrefetch(NodeDisk disk)
{
    /// <summary>A longer run of entries would evict the first states before they are used.</summary>
    public const int MaxKeys = 32;

    private readonly ulong[] _hashes = new ulong[MaxKeys];
    private int _count;

    public void Add(PartitionId partition, BucketKey name)
    {
        Span<byte> key = stackalloc byte[DataKeys.StateSize(name)];
        DataKeys.WriteState(key, partition, name);
        _hashes[_count++] = UserKeyHash.Of(key);
    }

    public void Start()
    {
        var hashes = _hashes.AsSpan(0, _count);
        _count = 0;
        disk.Store.PrefetchFromMemtable(hashes);
    }
}
