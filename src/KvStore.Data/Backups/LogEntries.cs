using System.Buffers;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;

namespace KvStore.Data.Backups;

/// <summary>The encoding in which a node serves its commit log: <c>(first count length operations)*</c>, with varints.</summary>
internal static class LogEntries
{
    public static void Write(IBufferWriter<byte> to, ulong first, int count, ReadOnlySpan<byte> operations)
    {
        var bytes = to.GetSpan((3 * Varint.MaxSize) + operations.Length);
        var size = Varint.Write(bytes, first);
        size += Varint.Write(bytes[size..], (ulong)count);
        size += Varint.Write(bytes[size..], (ulong)operations.Length);
        operations.CopyTo(bytes[size..]);
        to.Advance(size + operations.Length);
    }

    /// <exception cref="BackupException">The bytes are malformed.</exception>
    public static IEnumerable<LogEntry> In(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var (first, count, length) = (TakeNumber(ref bytes), TakeNumber(ref bytes), TakeNumber(ref bytes));
            if (count > length || length > (ulong)bytes.Length) throw Malformed();
            yield return new LogEntry(first, (int)count, bytes[..(int)length]);
            bytes = bytes[(int)length..];
        }
    }

    /// <summary>Takes the next of an entry's operations. Returns false at their end, or if they are malformed.</summary>
    public static bool TryTake(
        scoped ref ReadOnlySpan<byte> operations, out ValueKind kind, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value) =>
        Operations.TryRead(ref operations, out kind, out key, out value);

    public static BackupException Malformed() =>
        new("A part of a node's commit log is malformed. Nothing was changed. Use an earlier time or another backup.");

    private static ulong TakeNumber(ref ReadOnlyMemory<byte> bytes)
    {
        var size = Varint.Read(bytes.Span, out ulong number);
        bytes = bytes[size..];
        return size > 0 ? number : throw Malformed();
    }
}
