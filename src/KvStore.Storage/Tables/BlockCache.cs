using System.Numerics;
using System.Runtime.InteropServices;

namespace KvStore.Storage.Tables;

/// <summary>
/// A bounded cache of verified, decompressed table blocks in native memory. Owned by the engine and shared by its tables.
/// Thread-safe. It is divided into shards, each with its own lock, byte count and CLOCK hand.
/// <para>Invariants:
/// 1. A lookup takes no lock. It pins the slot with one atomic addition, then checks that the slot still holds the block.
/// 2. A slot is emptied only if it is live and unpinned, atomically and under its shard's lock, so pinned memory stays valid.
/// 3. Cached blocks never exceed the capacity. If all others are pinned and a block finds no room, it goes to its reader uncached
///    and is freed on release.
/// 4. A block is stored only in the sixteen-slot bucket that its hash selects, where a one-byte tag finds it.</para>
/// <para>Insertions and evictions assert the capacity and the state of their slots. Lookups assert nothing, so
/// <c>BlockCacheSpec</c> checks them.</para>
/// </summary>
internal sealed unsafe class BlockCache : IDisposable
{
    private const long SmallestShard = 4L << 20;
    private const int MostShards = 64;

    private readonly BlockCacheShard[] _shards;
    private readonly int _shardMask;
    private long _misses;
    private bool _disposed;

    /// <param name="capacityBytes">The maximum size of all cached blocks; 0 caches nothing.</param>
    /// <param name="typicalBlockSize">The expected block size, which determines the number of slots.</param>
    public BlockCache(long capacityBytes, int typicalBlockSize = 4096)
        : this(capacityBytes, typicalBlockSize, new StoreHealth())
    {
    }

    /// <summary>Creates the cache of a store, which a broken invariant stops.</summary>
    internal BlockCache(long capacityBytes, int typicalBlockSize, StoreHealth health)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(capacityBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(typicalBlockSize, 1);
        ulong wanted = BitOperations.RoundUpToPowerOf2((ulong)(capacityBytes / SmallestShard + 1)) / 2;
        int shards = (int)Math.Clamp(wanted, 1, MostShards);
        _shardMask = shards - 1;
        _shards = new BlockCacheShard[shards];
        for (int i = 0; i < shards; i++)
            _shards[i] = new BlockCacheShard(capacityBytes / shards, typicalBlockSize, health);
        CapacityBytes = capacityBytes;
    }

    public long CapacityBytes { get; }

    /// <summary>Bytes of blocks held now.</summary>
    public long UsedBytes => _shards.Sum(shard => shard.UsedBytes);

    /// <summary>The number of cache hits. Counted without synchronization, so concurrent readers may lose some.</summary>
    public long Hits => _shards.Sum(shard => shard.Hits);

    /// <summary>Blocks that had to be read from their file; counted like <see cref="Hits"/>.</summary>
    public long Misses => Volatile.Read(ref _misses);

    /// <summary>Pins and returns a block if it is cached.</summary>
    internal bool TryPin(ulong file, long offset, out BlockPin pin)
    {
        ulong hash = Hash(file, offset);
        return ShardOf(hash).TryPin(hash, file, offset, out pin);
    }

    /// <summary>Sets the part of the capacity that other data uses, and evicts blocks to free it.</summary>
    internal void Reserve(long bytes)
    {
        foreach (BlockCacheShard shard in _shards)
            shard.Reserve(bytes / _shards.Length);
    }

    /// <summary>Frees the unpinned blocks of a file. It looks at every slot.</summary>
    internal void Remove(ulong file)
    {
        foreach (BlockCacheShard shard in _shards)
            shard.Remove(file);
    }

    /// <summary>Counts a block that must be read from its file.</summary>
    internal void NoteMiss() => _misses++;

    /// <summary>
    /// Inserts and pins a block that was just read. If another thread inserted it first, pins that copy instead.
    /// </summary>
    /// <param name="memory">Memory from <see cref="BlockMemory.Allocate"/>. The cache takes ownership of it.</param>
    internal BlockPin Insert(ulong file, long offset, byte* memory, int length)
    {
        ulong hash = Hash(file, offset);
        return ShardOf(hash).Insert(hash, file, offset, memory, length);
    }

    /// <summary>Frees all blocks. The caller must have released all pins.</summary>
    /// <exception cref="InvalidOperationException">A block is still pinned; its shard's memory was left as it is.</exception>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        int pinned = _shards.Sum(shard => shard.Free());
        if (pinned > 0)
            throw new InvalidOperationException($"The block cache was closed while {pinned} blocks were in use.");
    }

    private BlockCacheShard ShardOf(ulong hash) => _shards[(int)(hash >> 8) & _shardMask];

    private static ulong Hash(ulong file, long offset)
    {
        ulong high = Math.BigMul(file ^ 0x9E3779B97F4A7C15, (ulong)offset ^ 0xD6E8FEB86659FD93, out ulong low);
        high = Math.BigMul(high ^ low, 0xA0761D6478BD642F, out low);
        return high ^ low;
    }
}
