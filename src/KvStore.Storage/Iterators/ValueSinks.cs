using System.Buffers;

namespace KvStore.Storage.Iterators;

/// <summary>Copies the value into a new array.</summary>
internal struct ArraySink : IValueSink
{
    internal byte[]? Value;

    public void Accept(ReadOnlySpan<byte> value) => Value = value.ToArray();

    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest) => Value = [.. head, .. rest];
}

/// <summary>Copies as much of the value as fits, and records its full length.</summary>
internal ref struct SpanSink(Span<byte> destination) : IValueSink
{
    private readonly Span<byte> _destination = destination;
    internal int Length;

    public void Accept(ReadOnlySpan<byte> value)
    {
        Span<byte> free = _destination[Math.Min(Length, _destination.Length)..];
        value[..Math.Min(value.Length, free.Length)].CopyTo(free);
        Length += value.Length;
    }

    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
    {
        Accept(head);
        Accept(rest);
    }
}

/// <summary>Writes the value to a buffer writer.</summary>
internal readonly struct WriterSink(IBufferWriter<byte> writer) : IValueSink
{
    public void Accept(ReadOnlySpan<byte> value) => writer.Write(value);

    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
    {
        writer.Write(head);
        writer.Write(rest);
    }
}

/// <summary>Discards the value, for existence checks.</summary>
internal readonly struct NoSink : IValueSink
{
    public void Accept(ReadOnlySpan<byte> value)
    {
    }

    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
    {
    }
}
