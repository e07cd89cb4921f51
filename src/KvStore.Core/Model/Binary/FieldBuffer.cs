using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Binary;

/// <summary>Writes fields that a <see cref="FieldReader"/> reads, into a buffer that grows. Not thread-safe.</summary>
internal sealed class FieldBuffer(int capacity = 64)
{
    /// <summary>Without spare room, the next field would double a buffer that has just grown to fit a large value.</summary>
    private const int SpareBytes = 64;

    private byte[] _bytes = new byte[capacity];
    private int _length;

    public ReadOnlyMemory<byte> Written => new(_bytes, 0, _length);

    public void Number(ulong value)
    {
        if (value < 0x80 && _length < _bytes.Length) _bytes[_length++] = (byte)value;
        else _length += ClockCodec.WriteVarint(Room(ClockCodec.MaxVarint), value);
    }

    public void Count(long value) => Number((ulong)value);

    public void Flag(bool value) => Number(value ? 1u : 0u);

    public void Hash(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(Room(sizeof(ulong)), value);
        _length += sizeof(ulong);
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Count(value.Length);
        Raw(value);
    }

    /// <summary>Appends fields that are already encoded.</summary>
    public void Raw(ReadOnlySpan<byte> fields)
    {
        fields.CopyTo(Room(fields.Length));
        _length += fields.Length;
    }

    public void Keys(IReadOnlyCollection<Key> keys)
    {
        Count(keys.Count);
        foreach (var key in keys) Bytes(key.Span);
    }

    public void Bucket(BucketName name) => Bytes(Encoding.ASCII.GetBytes(name.Value));

    public void Epoch(RingEpoch epoch)
    {
        Number(epoch.Generation);
        Number(epoch.Number);
    }

    public void Node(NodeId node)
    {
        node.Write(Room(NodeId.Size));
        _length += NodeId.Size;
    }

    private Span<byte> Room(int size)
    {
        if (size > _bytes.Length - _length) Array.Resize(ref _bytes, _bytes.Length + Math.Max(size + SpareBytes, _bytes.Length));
        return _bytes.AsSpan(_length);
    }
}
