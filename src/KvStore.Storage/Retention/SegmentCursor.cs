using System.Buffers;
using System.Buffers.Binary;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Retention;

/// <summary>
/// Reads batches from any offset of a segment that may still be written, in little memory. Unlike a
/// <see cref="SegmentReader"/>, it does not judge why the records end. Not thread-safe.
/// </summary>
internal sealed class SegmentCursor(IRandomAccessFile file, FileNumber number, long offset) : IDisposable
{
    private const int ReadAhead = 64 << 10;
    private byte[] _window = ArrayPool<byte>.Shared.Rent(ReadAhead);
    private long _start;
    private int _length;

    /// <summary>The offset of the next record.</summary>
    internal long Offset { get; private set; } = offset;

    /// <summary>Reads the next batch, whose operations are valid until the next call.</summary>
    internal bool TryRead(out ulong first, out int count, out ReadOnlySpan<byte> operations)
    {
        const int headers = CommitLogFormat.RecordHeaderSize + CommitLogFormat.BatchHeaderSize;
        first = 0;
        count = 0;
        operations = default;
        ReadOnlySpan<byte> record = Peek(headers);
        if (record.IsEmpty || BinaryPrimitives.ReadUInt32LittleEndian(record[4..]) != CommitLogFormat.Marker(number))
            return false;
        record = Peek(CommitLogFormat.RecordHeaderSize + (long)BinaryPrimitives.ReadUInt32LittleEndian(record[8..]));
        if (record.Length < headers || BinaryPrimitives.ReadUInt32LittleEndian(record)
            != Crc32C.Mask(CommitLogFormat.Checksum(record[4..], number, Offset)))
            return false;
        first = BinaryPrimitives.ReadUInt64LittleEndian(record[CommitLogFormat.RecordHeaderSize..]);
        count = BinaryPrimitives.ReadInt32LittleEndian(record[(CommitLogFormat.RecordHeaderSize + 8)..]);
        operations = record[headers..];
        Offset += record.Length;
        return true;
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_window);
        file.Dispose();
    }

    /// <summary>Returns the next bytes, or none if the file has too few.</summary>
    private ReadOnlySpan<byte> Peek(long bytes)
    {
        if (Offset + bytes > _start + _length && bytes <= file.Length - Offset)
        {
            if (bytes > _window.Length)
            {
                byte[] larger = ArrayPool<byte>.Shared.Rent((int)bytes);
                ArrayPool<byte>.Shared.Return(_window);
                _window = larger;
            }

            _length = file.Read(Offset, _window);
            _start = Offset;
        }

        return Offset + bytes > _start + _length ? default : _window.AsSpan((int)(Offset - _start), (int)bytes);
    }
}
