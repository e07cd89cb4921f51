using System.Runtime.CompilerServices;

namespace KvStore.Storage.Memory;

/// <summary>Converts slices to positions, which stay valid when the garbage collector moves their buffer.</summary>
internal static class SpanRanges
{
    /// <summary>Returns the position of a slice in its buffer. An empty slice is at the start.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Range RangeOf(this ReadOnlySpan<byte> buffer, ReadOnlySpan<byte> slice) =>
        buffer.Overlaps(slice, out int offset) || slice.IsEmpty
            ? offset..(offset + slice.Length)
            : throw new ArgumentException("The slice is not a part of the buffer.", nameof(slice));
}
