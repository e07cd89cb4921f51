using System.Runtime.CompilerServices;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tables;

/// <summary>
/// The open file of one table. Reads blocks from the cache or from disk, and never returns a block with a bad checksum. Owned by
/// a <see cref="TableReader"/>. Thread-safe.
/// </summary>
internal sealed unsafe class TableFile(IRandomAccessFile file, FileNumber number, BlockCache? cache) : IDisposable
{
    /// <summary>Decompressing a larger block would delay a caller that must not block.</summary>
    private const int MaxPromptBytes = 64 * 1024;

    /// <summary>A scan holds a block of each table, so it caches those of this size to keep them within the budget.</summary>
    private const int AlwaysCachedBytes = 2 << 20;

    private readonly ulong _number = number.Value;

    public string Path => file.Path;

    public long Length { get; } = file.Length;

    public FileNumber Number => number;

    /// <summary>Called before a read fails.</summary>
    public Action<CorruptionException>? OnDamage { get; init; }

    /// <summary>Pins a block with restart points from the cache, or else reads it and optionally caches it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public BlockPin Pin(BlockLocation location, bool fillCache)
    {
        if (cache is null)
            return Read(location, null);
        if (cache.TryPin(_number, location.Offset, out BlockPin pin))
            return pin;
        cache.NoteMiss();
        return fillCache ? Read(location, cache) : ReadForScan(location);
    }

    /// <summary>
    /// Like <see cref="Pin(BlockLocation, bool)"/>, but first tries the cache slot that last held the block. It also prefetches,
    /// in parallel, the cache lines of the point index, which a search reads first.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public BlockPin Pin(IndexedBlock* block, bool fillCache)
    {
        if (TryPinHinted(block, out BlockPin pin))
            return pin;
        pin = Pin(block->Location, fillCache);
        block->Slot = pin.Slot;
        block->Memory = pin.Start;
        return pin;
    }

    /// <summary>Pins a block if it is in the block cache or the kernel's page cache; otherwise returns false.</summary>
    public bool TryPinCached(BlockLocation location, out BlockPin pin)
    {
        pin = default;
        return cache is not null && (cache.TryPin(_number, location.Offset, out pin) || TryLoad(location, cache, out pin));
    }

    /// <summary>
    /// Like <see cref="TryPinCached(BlockLocation, out BlockPin)"/>, but first tries the slot that last held the block.
    /// </summary>
    public bool TryPinCached(IndexedBlock* block, out BlockPin pin)
    {
        if (TryPinHinted(block, out pin))
            return true;
        if (!TryPinCached(block->Location, out pin))
            return false;
        block->Slot = pin.Slot;
        block->Memory = pin.Start;
        return true;
    }

    /// <summary>
    /// Pins a part of an uncompressed block, whose CRC the caller knows. Returns none if it is unreadable, or if it is only on
    /// the disk and <paramref name="cachedOnly"/> is set. REQUIRES: there is a cache.
    /// </summary>
    public BlockPin PinPage(BlockLocation page, uint checksum, bool cachedOnly)
    {
        Invariant.Check(cache is not null, "Only a table with a block cache has pages.");
        bool isCached = cache.TryPin(_number, page.Offset, out BlockPin pin);
        if (isCached)
            return pin;
        byte* memory = BlockMemory.Allocate(page.Size);
        bool isRead = TryReadPage(page.Offset, new Span<byte>(memory, page.Size), checksum, cachedOnly);
        if (!isRead)
        {
            BlockMemory.Free(memory);
            return default;
        }
        cache.NoteMiss();
        return cache.Insert(_number, page.Offset, memory, page.Size);
    }

    /// <summary>Starts to read a block from the disk, where the system allows that without waiting for it.</summary>
    public void Prefetch(BlockLocation location)
    {
        if (file is PosixFile posix)
            posix.Prefetch(location.Offset, location.Size + TableFormat.BlockTrailerSize);
    }

    /// <summary>Reads a block with restart points from disk, without caching it.</summary>
    public BlockPin Read(BlockLocation location) => Read(location, null);

    /// <summary>Reads a block without restart points from disk. The caller interprets its bytes.</summary>
    public BlockPin ReadRaw(BlockLocation location)
    {
        byte* memory = BlockMemory.Allocate(location.Size); // the padding has room for the trailer
        try
        {
            ReadExactly(location.Offset, new Span<byte>(memory, location.Size + TableFormat.BlockTrailerSize));
            return Unpack(location, memory);
        }
        catch
        {
            BlockMemory.Free(memory);
            throw;
        }
    }

    /// <summary>Fills the span from an offset of the file.</summary>
    public void ReadExactly(long offset, Span<byte> destination)
    {
        int read;
        try
        {
            read = file.Read(offset, destination);
        }
        catch (StorageIOException e)
        {
            OnDamage?.Invoke(new CorruptionException(file.Path, offset, e.Message));
            throw;
        }
        if (read != destination.Length)
            throw Damaged(offset, $"the file ends after {read} of the {destination.Length} bytes that should be there");
    }

    /// <summary>
    /// Verifies the checksum of a stored block, which its five-byte trailer must follow, and returns its compression.
    /// </summary>
    public Compression Check(BlockLocation location, byte* stored)
    {
        uint expected = Unsafe.ReadUnaligned<uint>(stored + location.Size + 1);
        if (BlockCodec.Checksum(new ReadOnlySpan<byte>(stored, location.Size + 1), number, location.Offset) != expected)
            throw Damaged(location.Offset, $"the checksum of a block of {location.Size} bytes does not match");
        return (Compression)stored[location.Size];
    }

    /// <summary>Validates the structure of a block with restart points.</summary>
    public void CheckStructure(BlockLocation location, byte* contents, int length)
    {
        if (!BlockView.TryOpen(contents, length, out _))
            throw Damaged(location.Offset, "the block's restart points do not fit it");
    }

    /// <summary>Decompresses a stored and checked block into memory of its own.</summary>
    public BlockPin Decompress(BlockLocation location, byte* stored, Compression compression)
    {
        var bytes = new ReadOnlySpan<byte>(stored, location.Size);
        if (compression > Compression.Zstd)
            throw new UnsupportedFormatException(
                Path, $"the block at offset {location.Offset} uses compression {(byte)compression}, which is not supported");
        if (!BlockCodec.TryReadLength(bytes, out int length))
            throw Damaged(location.Offset, "a compressed block's length is out of range");
        byte* contents = BlockMemory.Allocate(length);
        if (BlockCodec.TryDecompress(compression, bytes, new Span<byte>(contents, length)))
            return new BlockPin(contents, length, null);
        BlockMemory.Free(contents);
        throw Damaged(location.Offset, "a compressed block does not decompress");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryPinHinted(IndexedBlock* block, out BlockPin pin)
    {
        BlockCacheSlot* slot = block->Slot;
        if (slot != null)
        {
            byte* end = block->Memory + block->Location.Size;
            BlockMemory.Prefetch(end - 1);
            BlockMemory.Prefetch(end - 65);
            BlockMemory.Prefetch(end - 129);
            if (slot->TryPin(_number, block->Location.Offset))
            {
                pin = new BlockPin(slot->Memory, slot->Length, slot);
                return true;
            }
        }

        pin = default;
        return false;
    }

    public CorruptionException Damaged(long offset, string detail)
    {
        var damage = new CorruptionException(file.Path, offset, detail);
        OnDamage?.Invoke(damage);
        return damage;
    }

    public void Dispose() => file.Dispose();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private BlockPin Read(BlockLocation location, BlockCache? keeper) => Admit(location, ReadRaw(location), keeper);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private BlockPin ReadForScan(BlockLocation location)
    {
        BlockPin block = ReadRaw(location);
        return Admit(location, block, block.Length >= AlwaysCachedBytes ? cache : null);
    }

    /// <summary>Loads a block from the page cache. A damaged one is left to the blocking read, which reports it.</summary>
    private bool TryLoad(BlockLocation location, BlockCache keeper, out BlockPin pin)
    {
        pin = default;
        if (file is not PosixFile posix || location.Size > MaxPromptBytes)
            return false;
        byte* memory = BlockMemory.Allocate(location.Size);
        try
        {
            if (!posix.TryReadCached(location.Offset, new Span<byte>(memory, location.Size + TableFormat.BlockTrailerSize)))
                return false;
            BlockPin block = Unpack(location, memory);
            memory = null;
            pin = Admit(location, block, keeper);
            keeper.NoteMiss();
            return true;
        }
        catch (StorageException)
        {
            return false;
        }
        finally
        {
            if (memory != null)
                BlockMemory.Free(memory);
        }
    }

    private bool TryReadPage(long offset, Span<byte> page, uint checksum, bool cachedOnly)
    {
        try
        {
            if (cachedOnly)
                return file is PosixFile posix && posix.TryReadCached(offset, page) && Crc32C.Of(page) == checksum;
            ReadExactly(offset, page);
            if (Crc32C.Of(page) != checksum)
                throw Damaged(offset, $"the checksum of a page of {page.Length} bytes does not match");
            return true;
        }
        catch (StorageException)
        {
            // OnDamage has been called, and the lookup can do without the page.
            return false;
        }
    }

    // Takes ownership of the block, even if it throws.
    private BlockPin Admit(BlockLocation location, BlockPin block, BlockCache? keeper)
    {
        try
        {
            CheckStructure(location, block.Start, block.Length);
        }
        catch
        {
            block.Release();
            throw;
        }
        return keeper is null ? block : keeper.Insert(_number, location.Offset, block.Start, block.Length);
    }

    // Takes ownership of a stored block's memory, unless it throws.
    private BlockPin Unpack(BlockLocation location, byte* stored)
    {
        Compression compression = Check(location, stored);
        if (compression == Compression.None)
            return new BlockPin(stored, location.Size, null);
        BlockPin contents = Decompress(location, stored, compression);
        BlockMemory.Free(stored);
        return contents;
    }
}
