using System.Buffers;
using KvStore.Core.Causality;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>Writes the format of <see cref="ValueEncoding"/> into a pooled buffer. Not thread-safe.</summary>
internal sealed class ValueWriter : IDisposable
{
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(2048);

    /// <summary>The number of bytes written. Lowering it discards the rest.</summary>
    public int Length { get; set; }

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    /// <summary>Returns room for at least this many bytes. The caller adds what it uses to <see cref="Length"/>.</summary>
    public Span<byte> Reserve(int bytes)
    {
        if (_buffer.Length - Length < bytes)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(Length + bytes, 2 * _buffer.Length));
            Written.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }
        return _buffer.AsSpan(Length);
    }

    public void Raw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    /// <summary>Writes a name or a payload, with its length.</summary>
    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        Length += ClockCodec.WriteVarint(Reserve(ClockCodec.MaxVarint), (ulong)bytes.Length);
        Raw(bytes);
    }

    public void Type(AttributeType type) => Raw([(byte)type]);

    public void Value(AttributeValue value)
    {
        Type(value.Type);
        Bytes(value.Payload.Span);
    }

    public void Entry(ReadOnlySpan<byte> name, AttributeValue value)
    {
        Bytes(name);
        Value(value);
    }

    /// <summary>Begins a payload of unknown length, and returns the argument for <see cref="EndPayload"/>.</summary>
    public int BeginPayload()
    {
        Raw([0]);
        return Length;
    }

    public void EndPayload(int start)
    {
        Span<byte> prefix = stackalloc byte[ClockCodec.MaxVarint];
        var length = Length - start;
        var extra = ClockCodec.WriteVarint(prefix, (ulong)length) - 1;
        if (extra > 0)
        {
            Reserve(extra);
            _buffer.AsSpan(start, length).CopyTo(_buffer.AsSpan(start + extra));
            Length += extra;
        }
        prefix[..(extra + 1)].CopyTo(_buffer.AsSpan(start - 1));
    }

    /// <summary>Returns a value whose payload is a copy of all that was written.</summary>
    public AttributeValue ToValue(AttributeType type) => new(type, Written.ToArray());

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
}
