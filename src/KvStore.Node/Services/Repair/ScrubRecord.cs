using System.Buffers.Binary;

namespace KvStore.Node.Repair;

/// <summary>The stored progress of a node's scrub, so that restarts neither postpone nor repeat it.</summary>
/// <param name="BeganAt">When the last scrub began, or the node first started, in milliseconds since 1970.</param>
/// <param name="NextTable">The number of the table at which it continues; 0 if it has ended.</param>
internal readonly record struct ScrubRecord(long BeganAt, ulong NextTable)
{
    private const int Size = sizeof(long) + sizeof(ulong);

    public static ScrubRecord? Read(byte[]? bytes) => bytes is { Length: Size }
        ? new(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(sizeof(long))))
        : null;

    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteInt64BigEndian(bytes, BeganAt);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(sizeof(long)), NextTable);
        return bytes;
    }
}
