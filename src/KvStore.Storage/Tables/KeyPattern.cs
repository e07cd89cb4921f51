using System.Buffers.Binary;

namespace KvStore.Storage.Tables;

/// <summary>
/// Selects the keys whose first four bytes, as a big-endian number, equal <paramref name="Value"/> in the bits of
/// <paramref name="Mask"/>.
/// </summary>
internal sealed record KeyPattern(uint Mask, uint Value)
{
    public const int Size = 2 * sizeof(uint);

    public static KeyPattern Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadUInt32BigEndian(source), BinaryPrimitives.ReadUInt32BigEndian(source[sizeof(uint)..]));

    public bool Matches(ReadOnlySpan<byte> userKey) =>
        BinaryPrimitives.TryReadUInt32BigEndian(userKey, out uint start) && (start & Mask) == Value;

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32BigEndian(destination, Mask);
        BinaryPrimitives.WriteUInt32BigEndian(destination[sizeof(uint)..], Value);
    }
}
