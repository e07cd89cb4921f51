using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace KvStore.Storage.Tables;

/// <summary>
/// One shard of a <see cref="BlockCache"/>, which owns it and states the invariants. Lookups take no lock, and all changes do. A
/// bucket has sixteen tags that are compared in one instruction; tag 0 marks an empty slot.
/// </summary>
internal sealed unsafe class BlockCacheShard
{
    private const int SlotsPerBucket = 16;

    private readonly Lock _lock = new();
    private readonly StoreHealth _health;
    private readonly long _capacity;
    private readonly uint _bucketCount;
    private readonly byte* _tags;
    private readonly void* _slotMemory;
    private readonly BlockCacheSlot* _slots;
    private uint _hand;     // The next slot for the CLOCK hand.
    private long _used;
    private long _reserved;
    private long _evictedHits;

    public BlockCacheShard(long capacity, int typicalBlockSize, StoreHealth health)
    {
        // Allocate 1.5 slots per expected block, so that few buckets fill before the capacity is reached.
        long slots = Math.Min(capacity / BlockMemory.AllocatedSize(typicalBlockSize) * 3 / 2, int.MaxValue / 64);
        _health = health;
        _capacity = capacity;
        _bucketCount = (uint)Math.Max(1, (slots + SlotsPerBucket - 1) / SlotsPerBucket);
        _tags = (byte*)NativeMemory.AllocZeroed(_bucketCount, SlotsPerBucket);
        // Fresh zero pages cost nothing until they are used. To get them, the slots are aligned to cache lines manually.
        nuint bytes = (nuint)_bucketCount * SlotsPerBucket * (nuint)sizeof(BlockCacheSlot);
        _slotMemory = NativeMemory.AllocZeroed(bytes + (nuint)sizeof(BlockCacheSlot));
        nuint line = (nuint)sizeof(BlockCacheSlot);
        _slots = (BlockCacheSlot*)(((nuint)_slotMemory + line - 1) & ~(line - 1));
    }

    public long UsedBytes => Volatile.Read(ref _used);

    public long Hits
    {
        get
        {
            lock (_lock)
            {
                long hits = _evictedHits;
                for (uint index = 0; index < _bucketCount * SlotsPerBucket; index++)
                    if (_tags[index] != 0)
                        hits += _slots[index].Hits;
                return hits;
            }
        }
    }

    /// <summary>Sets the part of the capacity that is not for blocks, and evicts unpinned blocks to free it.</summary>
    public void Reserve(long bytes)
    {
        lock (_lock)
        {
            _reserved = Math.Min(bytes, _capacity);
            MakeRoom(0);
        }
    }

    public bool TryPin(ulong hash, ulong file, long offset, out BlockPin pin)
    {
        BlockCacheSlot* slot = Find(hash, file, offset);
        if (slot == null)
        {
            pin = default;
            return false;
        }
        pin = new BlockPin(slot->Memory, slot->Length, slot);
        return true;
    }

    public BlockPin Insert(ulong hash, ulong file, long offset, byte* memory, int length)
    {
        int charge = BlockMemory.AllocatedSize(length);
        lock (_lock)
        {
            BlockCacheSlot* slot = Find(hash, file, offset);
            if (slot != null)
            {
                BlockMemory.Free(memory);
                return new BlockPin(slot->Memory, slot->Length, slot);
            }

            if (charge > _capacity - _reserved || !MakeRoom(charge) || (slot = EmptySlot(hash)) == null)
                return new BlockPin(memory, length, null);
            _health.Check(_used + charge <= _capacity, "Cached blocks never exceed the capacity.");
            _health.Check(slot->State < BlockCacheSlot.Live, "A block is stored only in an empty slot.");
            slot->File = file;
            slot->Offset = offset;
            slot->Memory = memory;
            slot->Length = length;
            // Under uniform reads, most data blocks have no hit. They must not push out the parts of filters and indexes.
            slot->Uses = 0;
            slot->Hits = 0;
            _used += charge;
            slot->Publish();
            _tags[slot - _slots] = TagOf(hash);
            return new BlockPin(memory, length, slot);
        }
    }

    public void Remove(ulong file)
    {
        lock (_lock)
        {
            for (uint index = 0; index < _bucketCount * SlotsPerBucket; index++)
                if (_tags[index] != 0 && _slots[index].File == file)
                    TryEvict(index);
        }
    }

    /// <summary>Frees everything, unless something is pinned.</summary>
    /// <returns>The number of pinned blocks.</returns>
    public int Free()
    {
        lock (_lock)
        {
            int pinned = 0;
            for (uint index = 0; index < _bucketCount * SlotsPerBucket; index++)
                if (_tags[index] != 0 && !TryEvict(index))
                    pinned++;
            if (pinned == 0)
            {
                NativeMemory.Free(_tags);
                NativeMemory.Free(_slotMemory);
            }
            return pinned;
        }
    }

    // Finds and pins.
    private BlockCacheSlot* Find(ulong hash, ulong file, long offset)
    {
        uint first = BucketOf(hash) * SlotsPerBucket;
        Vector128<byte> tags = Vector128.Load(_tags + first);
        uint candidates = Vector128.Equals(tags, Vector128.Create(TagOf(hash))).ExtractMostSignificantBits();
        for (; candidates != 0; candidates &= candidates - 1)
        {
            BlockCacheSlot* slot = _slots + first + BitOperations.TrailingZeroCount(candidates);
            if (slot->TryPin(file, offset))
                return slot;
        }
        return null;
    }

    // Advances the hand until enough bytes are free. Returns false if all remaining blocks are pinned.
    private bool MakeRoom(int charge)
    {
        uint slots = _bucketCount * SlotsPerBucket;
        for (long steps = (BlockCacheSlot.MostUses + 1L) * slots; _used + charge > _capacity - _reserved; steps--)
        {
            if (steps == 0)
                return false;
            uint index = _hand;
            _hand = index + 1 == slots ? 0 : index + 1;
            if (_tags[index] == 0)
                continue;
            if (_slots[index].Uses > 0)
                _slots[index].Uses--;
            else
                TryEvict(index);
        }
        return true;
    }

    // Returns an empty slot in the hash's bucket, evicting a block if necessary; null if all sixteen are pinned.
    private BlockCacheSlot* EmptySlot(ulong hash)
    {
        uint first = BucketOf(hash) * SlotsPerBucket;
        uint empty = Vector128.Equals(Vector128.Load(_tags + first), Vector128<byte>.Zero).ExtractMostSignificantBits();
        if (empty != 0)
            return _slots + first + BitOperations.TrailingZeroCount(empty);

        for (int uses = 0; uses <= BlockCacheSlot.MostUses; uses++)
            for (uint index = first; index < first + SlotsPerBucket; index++)
                if (_slots[index].Uses <= uses && TryEvict(index))
                    return _slots + index;
        return null;
    }

    private bool TryEvict(uint index)
    {
        BlockCacheSlot* slot = _slots + index;
        if (!slot->TryRetire())
            return false;
        _tags[index] = 0;
        _used -= BlockMemory.AllocatedSize(slot->Length);
        _health.Check(_used >= 0, "A block is evicted once.");
        _evictedHits += slot->Hits;
        BlockMemory.Free(slot->Memory);
        return true;
    }

    private uint BucketOf(ulong hash) => (uint)((hash >> 32) * _bucketCount >> 32);

    private static byte TagOf(ulong hash) => (byte)Math.Max(1, (int)(hash & 0xFF));
}
