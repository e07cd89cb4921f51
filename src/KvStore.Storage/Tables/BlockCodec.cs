using System.IO.Compression;
using System.Runtime.CompilerServices;
using K4os.Compression.LZ4;
using KvStore.Storage.Format;
using ZstdSharp;

namespace KvStore.Storage.Tables;

/// <summary>
/// Converts between a block's contents and its bytes on disk: compression, and a checksum bound to the block's location.
/// Thread-safe.
/// </summary>
internal static class BlockCodec
{
    private const int BrotliQuality = 1;
    private const int BrotliWindow = 16;

    /// <summary>Level 3 makes blocks of a few KiB no smaller.</summary>
    private const int ZstdLevel = 1;

    private const int LengthSize = sizeof(uint);

    // A Zstandard context is costly to create, and is not thread-safe. Its finalizer frees it after its thread has ended.
    [ThreadStatic]
    private static Compressor? _compressor;

    [ThreadStatic]
    private static Decompressor? _decompressor;

    /// <summary>
    /// The stored checksum of a block: over its bytes and the compression byte, then the table's number and the block's offset. A
    /// block that was written to or read from the wrong place does not match.
    /// </summary>
    public static uint Checksum(ReadOnlySpan<byte> storedAndCompression, FileNumber number, long offset) =>
        Bind(Crc32C.Of(storedAndCompression), number, offset);

    /// <summary>Completes a <see cref="Checksum"/> from the CRC of the bytes.</summary>
    public static uint Bind(uint crc, FileNumber number, long offset) =>
        Crc32C.Mask(Crc32C.Append(Crc32C.Append(crc, number.Value), (ulong)offset));

    /// <summary>
    /// Compresses the contents into <paramref name="stored"/>, as a four-byte length followed by the stream. Returns false if
    /// that saves less than an eighth; such a block is stored uncompressed.
    /// </summary>
    public static bool TryCompress(Compression compression, ReadOnlySpan<byte> contents, ref byte[] stored, out int size)
    {
        int worthwhile = contents.Length - contents.Length / 8;
        size = 0;
        if (compression == Compression.None || worthwhile <= LengthSize)
            return false;
        if (stored.Length < worthwhile)
            stored = new byte[worthwhile];
        if (!TryEncode(compression, contents, stored.AsSpan(LengthSize, worthwhile - LengthSize), out int written))
            return false;
        Unsafe.WriteUnaligned(ref stored[0], contents.Length);
        size = written + LengthSize;
        return true;
    }

    /// <summary>Reads the uncompressed length of a compressed block. Returns false if it is out of range.</summary>
    public static bool TryReadLength(ReadOnlySpan<byte> stored, out int length)
    {
        length = stored.Length < LengthSize ? -1 : Unsafe.ReadUnaligned<int>(in stored[0]);
        return length is > 0 and <= TableFormat.MaxBlockSize;
    }

    /// <summary>Fills <paramref name="contents"/>; false when the stream is malformed or has another length.</summary>
    public static bool TryDecompress(Compression compression, ReadOnlySpan<byte> stored, Span<byte> contents) =>
        TryDecode(compression, stored[LengthSize..], contents, out int written) && written == contents.Length;

    /// <summary>Returns false if the result does not fit into <paramref name="stream"/>.</summary>
    private static bool TryEncode(Compression compression, ReadOnlySpan<byte> contents, Span<byte> stream, out int written) =>
        compression switch
        {
            Compression.Brotli => BrotliEncoder.TryCompress(contents, stream, out written, BrotliQuality, BrotliWindow),
            Compression.Lz4 => (written = LZ4Codec.Encode(contents, stream)) > 0,
            Compression.Zstd => (_compressor ??= new Compressor(ZstdLevel)).TryWrap(contents, stream, out written),
            _ => throw new ArgumentOutOfRangeException(nameof(compression)),
        };

    private static bool TryDecode(Compression compression, ReadOnlySpan<byte> stream, Span<byte> contents, out int written) =>
        compression switch
        {
            Compression.Brotli => BrotliDecoder.TryDecompress(stream, contents, out written),
            Compression.Lz4 => (written = LZ4Codec.Decode(stream, contents)) > 0,
            Compression.Zstd => TryDecodeZstd(stream, contents, out written),
            _ => throw new ArgumentOutOfRangeException(nameof(compression)),
        };

    private static bool TryDecodeZstd(ReadOnlySpan<byte> stream, Span<byte> contents, out int written)
    {
        try
        {
            return (_decompressor ??= new Decompressor()).TryUnwrap(stream, contents, out written);
        }
        catch (ZstdException)
        {
            // TryUnwrap returns false only for a destination that is too small.
            written = 0;
            return false;
        }
    }
}
