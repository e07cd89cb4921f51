using KvStore.Storage.Iterators;

namespace KvStore.Data;

/// <summary>Receives a copy of a value.</summary>
internal struct CopySink : IValueSink
{
    public byte[]? Bytes;

    public void Accept(ReadOnlySpan<byte> value) => Bytes = value.ToArray();

    public void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest) => Bytes = [.. head, .. rest];
}
