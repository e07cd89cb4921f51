using System.Buffers;
using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Binary;

/// <summary>Writes fields that a <see cref="FieldReader"/> reads, into a buffer that grows. Not thread-safe.</summary>
internal sealed class FieldBuffer(int capacity = 64)
{
    private const int SpareBytes = 64;

    private readonly ArrayBufferWriter<byte> _bytes = new(capacity);

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    public void Number(ulong value) => _bytes.Advance(ClockCodec.WriteVarint(_bytes.GetSpan(ClockCodec.MaxVarint), value));

    public void Count(long value) => Number((ulong)value);

    public void Flag(bool value) => Number(value ? 1u : 0u);

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Count(value.Length);
        // Without spare room, the next field would double a buffer that has just grown to fit a large value.
        if (value.Length > _bytes.FreeCapacity) _bytes.GetSpan(value.Length + SpareBytes);
        _bytes.Write(value);
    }

    /// <summary>Appends fields that are already encoded.</summary>
    public void Raw(ReadOnlySpan<byte> fields) => _bytes.Write(fields);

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
        node.Write(_bytes.GetSpan(NodeId.Size));
        _bytes.Advance(NodeId.Size);
    }
}
