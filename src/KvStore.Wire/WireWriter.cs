using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// Writes the fields of one message, in order, into a growing buffer. Numbers are varints as in <see cref="ClockCodec"/>, ids are
/// fixed-size and big-endian, and variable-size fields are length-prefixed. Used for one encoding at a time; not thread-safe.
/// </summary>
internal sealed class WireWriter
{
    /// <summary>The room left for a length that is not yet known. It fits 128 bytes to 16 KiB exactly.</summary>
    private const int UsualPrefix = 2;

    private byte[] _buffer = new byte[2048];
    private int _length;

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, _length);

    public int Capacity => _buffer.Length;

    public void Clear() => _length = 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Byte(byte value)
    {
        if (_length == _buffer.Length)
            Grow(1);
        _buffer[_length++] = value;
    }

    public void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Number(ulong value)
    {
        if (value < 0x80)
            Byte((byte)value);
        else
            LongNumber(value);
    }

    public void Count(int value) => Number((ulong)value);

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Number((ulong)value.Length);
        value.CopyTo(Room(value.Length));
        _length += value.Length;
    }

    public void Text(string value)
    {
        var length = Encoding.UTF8.GetByteCount(value);
        Number((ulong)length);
        Encoding.UTF8.GetBytes(value, Room(length));
        _length += length;
    }

    public void List<T>(ImmutableArray<T> items, Action<WireWriter, T> write)
    {
        Count(items.Length);
        foreach (var item in items)
            write(this, item);
    }

    /// <summary>Writes a length-prefixed value, so that a later release can extend it even though other fields follow.</summary>
    public void Enclosed<T>(T value, Action<WireWriter, T> write)
    {
        var start = BeginEnclosed();
        write(this, value);
        EndEnclosed(start);
    }

    public void Node(NodeId value)
    {
        value.Write(Room(NodeId.Size));
        _length += NodeId.Size;
    }

    /// <summary>Writes an optional id, with <see cref="NodeId.None"/> for null.</summary>
    public void NodeOrNone(NodeId? value) => Node(value ?? NodeId.None);

    public void Cluster(ClusterId value) => Node(new NodeId(value.High, value.Low));

    public void Epoch(RingEpoch value)
    {
        Number(value.Generation);
        Number(value.Number);
    }

    public void Partition(PartitionId value) => Number((ulong)value.Value);

    public void Request(RequestId value)
    {
        Number(value.Session);
        Number(value.Sequence);
    }

    public void Key(BucketKey value)
    {
        Bucket(value.Bucket);
        Bytes(value.Key.Span);
    }

    public void Bucket(BucketName value)
    {
        var name = value.Value;
        Count(name.Length);
        var target = Room(name.Length);
        for (var i = 0; i < name.Length; i++)
            target[i] = (byte)name[i];
        _length += name.Length;
    }

    public void KeyOrNone(BucketKey? value)
    {
        Flag(value.HasValue);
        if (value is { } key)
            Key(key);
    }

    /// <summary>Writes a budget in whole microseconds, clamped between 0 and <see cref="WireLimits.MaxBudget"/>.</summary>
    public void Budget(TimeSpan value) =>
        Number(
            (ulong)Math.Clamp(
                value.Ticks / TimeSpan.TicksPerMicrosecond, 0, WireLimits.MaxBudget.Ticks / TimeSpan.TicksPerMicrosecond));

    /// <summary>Writes a length-prefixed state.</summary>
    public void State(SiblingSet value)
    {
        if (value.Encoded.Bytes is { IsEmpty: false } encoded)
        {
            Bytes(encoded.Span);
            return;
        }

        var start = BeginEnclosed();
        _length += SiblingSetCodec.Write(Room(checked((int)SiblingSetCodec.MaxSize(value))), value);
        EndEnclosed(start);
    }

    public void Vector(VersionVector value) =>
        _length += ClockCodec.Write(Room(ClockCodec.MaxSize(value)), value);

    public void Incarnation(Incarnation value)
    {
        Node(value.Node);
        Number(value.Tenure);
    }

    public void Dot(Dot value) => _length += ClockCodec.Write(Room(ClockCodec.MaxDot), value);

    public void Tally(OperationTally value)
    {
        Count(value.Primaries);
        Count(value.Fallbacks);
        Count(value.Durable);
        Count(value.Hints);
        Count(value.Failed);
    }

    private void LongNumber(ulong value) => _length += ClockCodec.WriteVarint(Room(ClockCodec.MaxVarint), value);

    /// <summary>Leaves room for a length, and returns the position of the value.</summary>
    private int BeginEnclosed()
    {
        Room(UsualPrefix);
        return _length += UsualPrefix;
    }

    /// <summary>Writes the length before the value. The value is moved if the length needs more or less room.</summary>
    private void EndEnclosed(int start)
    {
        var length = _length - start;
        var shift = 1 + int.Log2(length) / 7 - UsualPrefix;
        if (shift != 0)
        {
            Room(shift);
            _buffer.AsSpan(start, length).CopyTo(_buffer.AsSpan(start + shift));
            _length += shift;
        }
        ClockCodec.WriteVarint(_buffer.AsSpan(start - UsualPrefix, UsualPrefix + shift), (ulong)length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Room(int size)
    {
        if (_buffer.Length - _length < size)
            Grow(size);
        return _buffer.AsSpan(_length);
    }

    /// <summary>Also leaves room for a longer prefix, so that it does not double the buffer of a large value.</summary>
    private void Grow(int size) =>
        Array.Resize(ref _buffer, Math.Max(checked(_length + size + ClockCodec.MaxVarint), 2 * _buffer.Length));
}
