using System.Buffers.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Binary;

/// <summary>Writes fields into a span that has room for them.</summary>
internal ref struct FieldWriter(Span<byte> target)
{
    private readonly Span<byte> _target = target;

    public int Length { get; private set; }

    public void Number(ulong value) => Length += ClockCodec.WriteVarint(_target[Length..], value);

    public void Count(long value) => Number((ulong)value);

    public void Signed(long value) => Number(unchecked((ulong)((value << 1) ^ (value >> 63))));

    public void Hash(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(sizeof(ulong)), value);

    public void Node(NodeId node) => node.Write(Take(NodeId.Size));

    public void Dot(Dot dot) => Length += ClockCodec.Write(_target[Length..], dot);

    public void Clock(VersionVector clock) => Length += ClockCodec.Write(_target[Length..], clock);

    public void Bytes(ReadOnlyMemory<byte> bytes)
    {
        Count(bytes.Length);
        bytes.Span.CopyTo(Take(bytes.Length));
    }

    private Span<byte> Take(int bytes) => _target.Slice((Length += bytes) - bytes, bytes);
}
