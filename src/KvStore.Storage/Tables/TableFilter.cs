using System.Runtime.InteropServices;
using KvStore.Storage.Format;

namespace KvStore.Storage.Tables;

/// <summary>
/// The <see cref="BloomFilter"/> of an open table. It is either in memory, or read in pages through the block cache. The file has
/// one checksum for the whole filter, so those of the pages are computed when the table is opened. Owned by a
/// <see cref="TableReader"/>. Thread-safe once the table is shared.
/// <para>Invariant: only verified bytes rule a key out. Without its page, a lookup searches the table.</para>
/// <para>It depends on what the disk returns, so it is not asserted. <c>TableFilterSpec</c> checks it.</para>
/// </summary>
internal sealed unsafe class TableFilter : IDisposable
{
    private const int PageSize = 8 << 10;

    private readonly TableFile _file;
    private readonly long _offset;
    private readonly uint _lineCount;
    private readonly KeyPattern? _omitted;

    /// <summary>Aligned native memory; null if the filter is paged.</summary>
    private byte* _lines;

    private uint[] _pageChecksums = [];

    private TableFilter(TableFile file, long offset, ReadOnlySpan<byte> block)
    {
        _file = file;
        _offset = offset;
        _lineCount = (uint)(block.Length / BloomFilter.LineSize);
        _omitted = block.Length > Size ? KeyPattern.Read(block[Size..]) : null;
        _lines = (byte*)NativeMemory.AlignedAlloc((nuint)Size, BloomFilter.LineSize);
        block[..Size].CopyTo(new Span<byte>(_lines, Size));
    }

    public long MemorySize => _lines != null ? Size : _pageChecksums.Length * sizeof(uint);

    private int Size => (int)_lineCount * BloomFilter.LineSize;

    /// <summary>Reads a filter into memory. Returns null if the table has none.</summary>
    public static TableFilter? Read(TableFile file, BlockLocation location)
    {
        if (location.IsNone)
            return null;
        BlockPin pin = file.ReadRaw(location);
        try
        {
            int afterLines = pin.Length % BloomFilter.LineSize;
            if (pin.Length < BloomFilter.LineSize || afterLines is not (0 or KeyPattern.Size))
                throw file.Damaged(location.Offset, "the filter is not a whole number of lines");
            return new TableFilter(file, location.Offset, new ReadOnlySpan<byte>(pin.Start, pin.Length));
        }
        finally
        {
            pin.Release();
        }
    }

    /// <summary>Frees the filter's memory. REQUIRES: the table has a block cache, and is not shared yet.</summary>
    public void PageOut()
    {
        _pageChecksums = new uint[(Size + PageSize - 1) / PageSize];
        for (int page = 0; page < _pageChecksums.Length; page++)
            _pageChecksums[page] = Crc32C.Of(new ReadOnlySpan<byte>(_lines + (page * PageSize), LocationOf(page).Size));
        FreeLines();
    }

    /// <summary>False only if the table has no entry of the key.</summary>
    /// <param name="userKey">The key.</param>
    /// <param name="hash">Its <see cref="UserKeyHash"/>.</param>
    /// <param name="cachedOnly">Whether to return true instead of waiting for the disk.</param>
    public bool MayContain(ReadOnlySpan<byte> userKey, ulong hash, bool cachedOnly)
    {
        if (_omitted is not null && _omitted.Matches(userKey))
            return true;
        return _lines != null ? BloomFilter.MayContain(_lines, _lineCount, hash) : PageMayContain(hash, cachedOnly);
    }

    public void Dispose() => FreeLines();

    private bool PageMayContain(ulong hash, bool cachedOnly)
    {
        (int page, int offsetInPage) = Math.DivRem(BloomFilter.OffsetOf(_lineCount, hash), PageSize);
        BlockPin pin = _file.PinPage(LocationOf(page), _pageChecksums[page], cachedOnly);
        if (pin.IsNone)
            return true;
        bool mayContain = BloomFilter.MayContain(pin.Start + offsetInPage, lineCount: 1, hash);
        pin.Retain();
        pin.Release();
        return mayContain;
    }

    private BlockLocation LocationOf(int page) => new(_offset + (page * PageSize), Math.Min(PageSize, Size - (page * PageSize)));

    private void FreeLines()
    {
        NativeMemory.AlignedFree(_lines);
        _lines = null;
    }
}
