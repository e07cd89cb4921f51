using System.Buffers;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Images;

/// <summary>A table of an image. The checksums in its file depend on <paramref name="Number"/>.</summary>
internal readonly record struct ImageTable(int Level, FileNumber Number, long FileSize);

/// <summary>
/// The key range of an image and its tables (docs/internals/formats/engine.md#image). For any key, a table of an upper level has
/// the newer entries. Immutable.
/// </summary>
internal sealed record ImageContents(UserKeyRange Range, IReadOnlyList<ImageTable> Tables)
{
    private const byte Version = 1;

    /// <summary>Keeps the sum of the sizes from overflowing.</summary>
    private const long MaxFileSize = 1L << 38;

    internal long TableBytes => Tables.Sum(table => table.FileSize);

    private static ReadOnlySpan<byte> Magic => "KVIMAGE\n"u8;

    /// <summary>Returns null if the bytes are malformed, or of another version. They have no checksum of their own.</summary>
    internal static ImageContents? Decode(ReadOnlySpan<byte> source)
    {
        if (!source.StartsWith(Magic) || source[Magic.Length..] is not [Version, ..])
            return null;
        source = source[(Magic.Length + 1)..];
        byte[]? begin = ReadKey(ref source);
        byte[]? end = ReadKey(ref source);
        if (begin is null || end is null)
            return null;
        var tables = new List<ImageTable>();
        while (!source.IsEmpty)
        {
            ulong? level = ReadNumber(ref source);
            ulong? number = ReadNumber(ref source);
            ulong? size = ReadNumber(ref source);
            if (level is not (> 0 and < TableSet.LevelCount) || number is null || size is not <= MaxFileSize)
                return null;
            tables.Add(new ImageTable((int)level, new FileNumber(number.Value), (long)size));
        }

        return new ImageContents(new UserKeyRange(begin, end), tables);
    }

    internal byte[] Encode()
    {
        var to = new ArrayBufferWriter<byte>();
        to.Write(Magic);
        to.Write([Version]);
        WriteKey(to, Range.Begin);
        WriteKey(to, Range.End);
        foreach (ImageTable table in Tables)
        {
            WriteNumber(to, (ulong)table.Level);
            WriteNumber(to, table.Number.Value);
            WriteNumber(to, (ulong)table.FileSize);
        }

        return to.WrittenSpan.ToArray();
    }

    private static void WriteNumber(ArrayBufferWriter<byte> to, ulong number) =>
        to.Advance(Varint.Write(to.GetSpan(Varint.MaxSize), number));

    private static void WriteKey(ArrayBufferWriter<byte> to, byte[] key)
    {
        WriteNumber(to, (ulong)key.Length);
        to.Write(key);
    }

    private static ulong? ReadNumber(ref ReadOnlySpan<byte> source)
    {
        int size = Varint.Read(source, out ulong number);
        source = source[size..];
        return size > 0 ? number : null;
    }

    private static byte[]? ReadKey(ref ReadOnlySpan<byte> source)
    {
        ulong? length = ReadNumber(ref source);
        if (length is null || length > (ulong)source.Length)
            return null;
        byte[] key = source[..(int)length].ToArray();
        source = source[key.Length..];
        return key;
    }
}
