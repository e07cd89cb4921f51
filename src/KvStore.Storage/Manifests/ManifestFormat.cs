using System.Buffers.Binary;
using KvStore.Storage.Format;

namespace KvStore.Storage.Manifests;

/// <summary>The header and record framing of a manifest (docs/internals/formats/engine.md#manifest).</summary>
internal static class ManifestFormat
{
    internal const int HeaderSize = 32;
    internal const uint Version = 1;

    /// <summary>The size of a record header: checksum and length, four bytes each.</summary>
    internal const int RecordHeaderSize = 8;

    internal static ReadOnlySpan<byte> Magic => "KVMANIF\n"u8;

    internal static byte[] Header(FileNumber number)
    {
        var header = new byte[HeaderSize];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(8), Version);
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(16), number.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(28), Crc32C.Mask(Crc32C.Of(header.AsSpan(0, 28))));
        return header;
    }

    /// <summary>Returns the seed of a record's checksum, which binds it to its manifest and offset.</summary>
    internal static uint Seed(FileNumber number, long offset) => Crc32C.Append(Crc32C.Append(0, number.Value), (ulong)offset);

    internal static byte[] Record(FileNumber number, long offset, ReadOnlySpan<byte> payload)
    {
        var record = new byte[RecordHeaderSize + payload.Length];
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(4), payload.Length);
        payload.CopyTo(record.AsSpan(RecordHeaderSize));
        BinaryPrimitives.WriteUInt32LittleEndian(record, Crc32C.Mask(Crc32C.Append(Seed(number, offset), record.AsSpan(4))));
        return record;
    }
}
