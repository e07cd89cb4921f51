using System.Buffers;
using System.Buffers.Binary;
using KvStore.Storage.Format;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Images;

/// <summary>
/// Copies one table from an image into a file, under a new number. Only the checksums and the footer change. It holds no block,
/// so its memory does not depend on their size. Not thread-safe.
/// <para>Invariant: a checksum is replaced only after the old one has matched, so damage is never certified.</para>
/// <para>It depends on the bytes that arrive, so it is not asserted. <c>ImageDamageSpec</c> checks it.</para>
/// </summary>
/// <param name="source">The table in the image.</param>
/// <param name="blockSizes">The frame that precedes it.</param>
/// <param name="file">The new file, which this object closes.</param>
/// <param name="number">The new number.</param>
internal sealed class IncomingTable(ImageTable source, byte[] blockSizes, IWritableFile file, FileNumber number) : IDisposable
{
    private const int BufferSize = 256 << 10;

    /// <summary>Collects a checksum or the footer.</summary>
    private readonly byte[] _field = new byte[TableFormat.FooterSize];
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
    private int _buffered;
    private int _fieldLength;
    private int _block;
    private long _blockStart;
    private long _received;
    private uint _crc;

    internal FileNumber Number => number;

    /// <summary>Whether the file is whole and synced.</summary>
    internal bool IsComplete { get; private set; }

    /// <summary>Checks that blocks of these sizes and a footer make up a table exactly.</summary>
    /// <exception cref="InvalidDataException">They do not.</exception>
    internal static void CheckSizes(ImageTable table, ReadOnlySpan<byte> blockSizes)
    {
        long total = TableFormat.FooterSize;
        for (; blockSizes.Length >= sizeof(uint); blockSizes = blockSizes[sizeof(uint)..])
            total += (long)BinaryPrimitives.ReadUInt32LittleEndian(blockSizes) + TableFormat.BlockTrailerSize;
        if (total != table.FileSize || !blockSizes.IsEmpty)
            throw new InvalidDataException($"the blocks of table {table.Number} do not add up to its {table.FileSize} bytes");
    }

    /// <summary>Takes the next bytes of the stream, and returns how many belong to this table.</summary>
    /// <exception cref="InvalidDataException">The table is damaged.</exception>
    internal int Take(ReadOnlySpan<byte> bytes)
    {
        int taken = 0;
        while (taken < bytes.Length && !IsComplete)
        {
            int count = _block * sizeof(uint) < blockSizes.Length ? TakeOfBlock(bytes[taken..]) : TakeOfFooter(bytes[taken..]);
            taken += count;
            _received += count;
        }

        return taken;
    }

    public void Dispose()
    {
        file.Dispose();
        if (_buffer.Length > 0)
            ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private int TakeOfBlock(ReadOnlySpan<byte> bytes)
    {
        // The checksum also covers the byte that names the compression.
        long checksumAt = _blockStart + BinaryPrimitives.ReadUInt32LittleEndian(blockSizes.AsSpan(_block * sizeof(uint))) + 1;
        if (_received < checksumAt)
        {
            ReadOnlySpan<byte> covered = bytes[..(int)Math.Min(bytes.Length, checksumAt - _received)];
            _crc = Crc32C.Append(_crc, covered);
            Write(covered);
            return covered.Length;
        }

        int taken = Collect(bytes, sizeof(uint));
        if (_fieldLength < sizeof(uint))
            return taken;
        if (BinaryPrimitives.ReadUInt32LittleEndian(_field) != BlockCodec.Bind(_crc, source.Number, _blockStart))
            throw new InvalidDataException($"the checksum of the block at {_blockStart} of table {source.Number} does not match");
        BinaryPrimitives.WriteUInt32LittleEndian(_field, BlockCodec.Bind(_crc, number, _blockStart));
        Write(_field.AsSpan(0, sizeof(uint)));
        _block++;
        _blockStart = checksumAt + sizeof(uint);
        _fieldLength = 0;
        _crc = 0;
        return taken;
    }

    private int TakeOfFooter(ReadOnlySpan<byte> bytes)
    {
        int taken = Collect(bytes, TableFormat.FooterSize);
        if (_fieldLength < TableFormat.FooterSize)
            return taken;
        TableFooter footer = TableFooter.Read(_field, $"table {source.Number} of an image", source.Number, source.FileSize);
        (footer with { Number = number }).Write(_field);
        Write(_field);
        Drain();
        file.Sync();
        IsComplete = true;
        return taken;
    }

    private int Collect(ReadOnlySpan<byte> bytes, int size)
    {
        int taken = Math.Min(bytes.Length, size - _fieldLength);
        bytes[..taken].CopyTo(_field.AsSpan(_fieldLength));
        _fieldLength += taken;
        return taken;
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_buffered == _buffer.Length)
                Drain();
            int count = Math.Min(bytes.Length, _buffer.Length - _buffered);
            bytes[..count].CopyTo(_buffer.AsSpan(_buffered));
            _buffered += count;
            bytes = bytes[count..];
        }
    }

    private void Drain()
    {
        file.Append(_buffer.AsSpan(0, _buffered));
        _buffered = 0;
    }
}
