using System.Buffers.Binary;
using KvStore.Storage.Format;

namespace KvStore.Storage.CommitLog;

/// <summary>
/// A batch that changes no key, and takes all sequence numbers from its first up to a stated one. It raises the counter above
/// the numbers of imported tables, and gives a replacement its place in the log. Its count is 1. Releases before 0.5.0 cannot
/// read it.
/// </summary>
internal static class SkipRecord
{
    /// <summary>No <see cref="ValueKind"/> has this number.</summary>
    private const byte Tag = 3;
    private const int Size = 1 + sizeof(ulong);

    /// <summary>Returns the operations of the batch.</summary>
    internal static byte[] Encode(SequenceNumber through)
    {
        var operations = new byte[Size];
        operations[0] = Tag;
        BinaryPrimitives.WriteUInt64LittleEndian(operations.AsSpan(1), through.Value);
        return operations;
    }

    /// <summary>Returns the last number that a batch takes if it is a skip record, and otherwise null.</summary>
    internal static SequenceNumber? Read(ReadOnlySpan<byte> operations) =>
        operations is [Tag, ..] && operations.Length == Size
            ? new SequenceNumber(BinaryPrimitives.ReadUInt64LittleEndian(operations[1..]))
            : null;

    /// <summary>Returns the first number of the batch that follows any batch.</summary>
    internal static SequenceNumber NextAfter(SequenceNumber first, int count, ReadOnlySpan<byte> operations) =>
        Read(operations) is { } through ? through + 1 : first + (ulong)count;
}
