using System.Runtime.InteropServices;

namespace KvStore.Core.Causality;

/// <summary>
/// The bytes that a <see cref="SiblingSet"/> was decoded from or first encoded to. Thread-safe: a decoder sets them before it
/// shares the state, concurrent encoders set equal arrays, and the array is published after its bounds.
/// </summary>
internal struct EncodedState
{
    private volatile byte[]? _array;
    private int _start;
    private int _length;

    /// <summary>Empty if they are not known.</summary>
    public readonly ReadOnlyMemory<byte> Bytes =>
        _array is { } array ? new ReadOnlyMemory<byte>(array, _start, _length) : default;

    public void Set(ReadOnlyMemory<byte> bytes)
    {
        if (!MemoryMarshal.TryGetArray(bytes, out var segment))
            return;
        _start = segment.Offset;
        _length = segment.Count;
        _array = segment.Array;
    }
}
