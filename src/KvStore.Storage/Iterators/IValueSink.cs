namespace KvStore.Storage.Iterators;

/// <summary>
/// Receives the value of a point read while its bytes are pinned in a memtable or in the block cache. Implementations are
/// structs, so that each destination (a span, a buffer writer, a new array) gets specialized code with no allocation of its own.
/// A read calls one of the methods, at most once.
/// </summary>
internal interface IValueSink
{
    void Accept(ReadOnlySpan<byte> value);

    /// <summary>Receives a value that was patched, in its two parts.</summary>
    void Accept(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest);
}
