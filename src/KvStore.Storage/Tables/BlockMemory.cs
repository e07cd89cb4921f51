using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace KvStore.Storage.Tables;

/// <summary>Native memory for the contents of one block, with the padding that searches may read.</summary>
internal static unsafe class BlockMemory
{
    /// <summary>Allocates the given length plus <see cref="TableFormat.BlockPadding"/>.</summary>
    public static byte* Allocate(int length) => (byte*)NativeMemory.Alloc((nuint)AllocatedSize(length));

    public static void Free(byte* memory) => NativeMemory.Free(memory);

    /// <summary>Prefetches a cache line. Any address is safe, even one that is no longer valid.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Prefetch(void* address)
    {
        if (Sse.IsSupported)
            Sse.Prefetch0(address);
    }

    /// <summary>Returns the bytes allocated for a block of the given length.</summary>
    public static int AllocatedSize(int length) => checked(length + TableFormat.BlockPadding);
}

/// <summary>
/// A block in memory, either pinned in the cache or owned by the holder. The holder calls <see cref="Release"/> exactly once.
/// </summary>
internal readonly unsafe struct BlockPin(byte* start, int length, BlockCacheSlot* slot)
{
    public byte* Start => start;

    public int Length => length;

    public bool IsNone => start == null;

    /// <summary>The cache's slot that is pinned, or null.</summary>
    public BlockCacheSlot* Slot => slot;

    public BlockView View => BlockView.Of(start, length);

    /// <summary>
    /// Keeps a cached block as long as one that has had a hit. Many lookups need each part of a filter or an index, but each so
    /// rarely that the data blocks of uniform reads would evict it first.
    /// </summary>
    public void Retain()
    {
        if (slot != null)
            slot->Uses = BlockCacheSlot.MostUses;
    }

    public void Release()
    {
        if (slot != null)
            Interlocked.Decrement(ref slot->State);
        else
            BlockMemory.Free(start);
    }
}
