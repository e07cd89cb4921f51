using System.Buffers;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Retention;

namespace KvStore.Backups.Full;

/// <summary>
/// The encoding in which a node serves its commit log (docs/internals/cuts.md). In a skip and in a part of an image, the count
/// exceeds the length.
/// </summary>
internal static class LogEntries
{
    private const ulong ImageCount = ulong.MaxValue;

    public static void Write(IBufferWriter<byte> to, ulong first, ulong count, ReadOnlySpan<byte> operations)
    {
        WriteNumber(to, first);
        WriteNumber(to, count);
        WriteBytes(to, operations);
    }

    public static void Write(IBufferWriter<byte> to, ulong first, ImagePart part)
    {
        Write(to, first, ImageCount, part.Bytes.Span);
        WriteBytes(to, part.Begin);
        WriteBytes(to, part.End);
        WriteNumber(to, (ulong)part.ImageLength);
        WriteNumber(to, (ulong)part.Offset);
    }

    /// <exception cref="BackupException">The bytes are malformed.</exception>
    public static IEnumerable<LogEntry> In(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var first = TakeNumber(ref bytes);
            var count = TakeNumber(ref bytes);
            var content = TakeBytes(ref bytes);
            if (count == ImageCount) yield return new LogEntry(first, 0, default) { Image = TakeImagePart(ref bytes, content) };
            else if (content.IsEmpty || count <= (ulong)content.Length) yield return new LogEntry(first, count, content);
            else throw Malformed();
        }
    }

    /// <summary>Takes the next of an entry's operations. Returns false at their end, or if they are malformed.</summary>
    public static bool TryTake(
        scoped ref ReadOnlySpan<byte> operations, out ValueKind kind, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value) =>
        Operations.TryRead(ref operations, out kind, out key, out value);

    public static BackupException Malformed() =>
        new("A part of a node's commit log is malformed. Nothing was changed. Use an earlier time or another backup.");

    private static void WriteNumber(IBufferWriter<byte> to, ulong number) =>
        to.Advance(Varint.Write(to.GetSpan(Varint.MaxSize), number));

    private static void WriteBytes(IBufferWriter<byte> to, ReadOnlySpan<byte> bytes)
    {
        WriteNumber(to, (ulong)bytes.Length);
        to.Write(bytes);
    }

    private static ImagePart TakeImagePart(ref ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> content)
    {
        var begin = TakeBytes(ref bytes).ToArray();
        var end = TakeBytes(ref bytes).ToArray();
        var length = TakeNumber(ref bytes);
        var offset = TakeNumber(ref bytes);
        var isRange = begin.AsSpan().SequenceCompareTo(end) < 0;
        var isInImage = length <= long.MaxValue && offset < length && (ulong)content.Length <= length - offset;
        if (!isRange || !isInImage || content.IsEmpty) throw Malformed();
        return new ImagePart(begin, end, (long)length, (long)offset, content);
    }

    private static ReadOnlyMemory<byte> TakeBytes(ref ReadOnlyMemory<byte> bytes)
    {
        var length = TakeNumber(ref bytes);
        if (length > (ulong)bytes.Length) throw Malformed();
        var taken = bytes[..(int)length];
        bytes = bytes[(int)length..];
        return taken;
    }

    private static ulong TakeNumber(ref ReadOnlyMemory<byte> bytes)
    {
        var size = Varint.Read(bytes.Span, out ulong number);
        bytes = bytes[size..];
        return size > 0 ? number : throw Malformed();
    }
}
