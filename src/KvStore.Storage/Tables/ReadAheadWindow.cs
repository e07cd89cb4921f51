namespace KvStore.Storage.Tables;

/// <summary>
/// Reads a table sequentially in large chunks, and returns verified blocks without using the cache. Owned by one iterator. A
/// block is valid until the next one is requested.
/// </summary>
internal sealed unsafe class ReadAheadWindow(TableFile file) : IDisposable
{
    private const int Size = 256 * 1024;

    private byte* _memory;
    private int _capacity;
    private long _from;     // The file offset of the window's first byte.
    private int _length;
    private BlockPin _decompressed;

    public BlockView Block(BlockLocation location)
    {
        byte* stored = Stored(location);
        Compression compression = file.Check(location, stored);
        byte* contents = stored;
        int length = location.Size;
        if (compression != Compression.None)
        {
            ReleaseDecompressed();
            _decompressed = file.Decompress(location, stored, compression);
            contents = _decompressed.Start;
            length = _decompressed.Length;
        }
        file.CheckStructure(location, contents, length);
        return BlockView.Of(contents, length);
    }

    /// <summary>Verifies a block's checksum without decompressing it.</summary>
    public void Check(BlockLocation location) => file.Check(location, Stored(location));

    public void Dispose()
    {
        ReleaseDecompressed();
        if (_memory != null)
            BlockMemory.Free(_memory);
        _memory = null;
        _length = 0;
    }

    private byte* Stored(BlockLocation location)
    {
        if (location.Offset < _from || location.End > _from + _length)
            Fill(location);
        return _memory + (location.Offset - _from);
    }

    private void Fill(BlockLocation location)
    {
        int stored = location.Size + TableFormat.BlockTrailerSize;
        int wanted = Math.Max(stored, (int)Math.Min(Size, file.Length - location.Offset));
        if (wanted > _capacity)
        {
            Dispose();
            _memory = BlockMemory.Allocate(wanted);
            _capacity = wanted;
        }
        _length = 0;
        file.ReadExactly(location.Offset, new Span<byte>(_memory, wanted));
        _from = location.Offset;
        _length = wanted;
    }

    private void ReleaseDecompressed()
    {
        if (!_decompressed.IsNone)
            _decompressed.Release();
        _decompressed = default;
    }
}
