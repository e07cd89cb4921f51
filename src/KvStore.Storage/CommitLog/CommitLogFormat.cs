using System.Buffers.Binary;
using KvStore.Storage.Format;

namespace KvStore.Storage.CommitLog;

/// <summary>
/// The format of a commit log segment (docs/internals/formats/engine.md#commit-log). A record's checksum covers its segment
/// number and offset, so neither a stale record in a recycled segment nor a record copied from elsewhere is accepted.
/// </summary>
internal static class CommitLogFormat
{
    internal const int HeaderSize = 32;
    internal const uint Version = 1;

    /// <summary>The size of a record header: checksum, marker, length and durable offset, four bytes each.</summary>
    internal const int RecordHeaderSize = 16;

    /// <summary>The size of a batch header: the first sequence number (8 bytes) and the operation count (4 bytes).</summary>
    internal const int BatchHeaderSize = 12;

    /// <summary>The length of the end record, which marks a segment as closed cleanly.</summary>
    internal const uint EndLength = 0;

    internal static ReadOnlySpan<byte> Magic => "KVCLOG\r\n"u8;

    /// <summary>
    /// Returns the marker in every record header, so that a search for records after damage need not try every offset.
    /// </summary>
    internal static uint Marker(FileNumber segment) => 0x4C6F_674Bu ^ (uint)(segment.Value * 0x9E37_79B1);

    internal static void WriteHeader(Span<byte> destination, FileNumber segment)
    {
        destination[..HeaderSize].Clear();
        Magic.CopyTo(destination);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[8..], Version);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], segment.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[28..], Crc32C.Mask(Crc32C.Of(destination[..28])));
    }

    /// <summary>Fills in the header of a record whose payload is already in <paramref name="record"/>.</summary>
    /// <param name="durable">0 if nothing is known. Otherwise all earlier segments are durable, and so is this one below this
    /// offset.</param>
    internal static void Seal(Span<byte> record, FileNumber segment, long offset, uint durable)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(record[4..], Marker(segment));
        BinaryPrimitives.WriteUInt32LittleEndian(record[8..], (uint)(record.Length - RecordHeaderSize));
        BinaryPrimitives.WriteUInt32LittleEndian(record[12..], durable);
        BinaryPrimitives.WriteUInt32LittleEndian(record, Crc32C.Mask(Checksum(record[4..], segment, offset)));
    }

    /// <param name="sealedBytes">The record, starting at its marker.</param>
    internal static uint Checksum(ReadOnlySpan<byte> sealedBytes, FileNumber segment, long offset) =>
        Crc32C.Append(Seed(segment, offset), sealedBytes);

    internal static uint Seed(FileNumber segment, long offset) =>
        Crc32C.Append(Crc32C.Append(0, segment.Value), (ulong)offset);
}
