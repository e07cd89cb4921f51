using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Bitmaps;

/// <summary>
/// Operations on the bits of a string. Offset 0 is the most significant bit of the first byte, and bits past the end are clear.
/// </summary>
internal static class Bits
{
    /// <summary>Redis's limit. A write is also bounded by the size of a value.</summary>
    private const long MaxOffset = uint.MaxValue;

    /// <summary>Parses an offset that counts in units of the given number of bits.</summary>
    public static long OffsetOf(ReadOnlyMemory<byte> text, int unit = 1) =>
        ArgumentParser.TryInteger(text, out var offset) && offset >= 0 && offset <= MaxOffset / unit
            ? offset * unit
            : throw new RefusedException("bit offset is not an integer or out of range");

    /// <summary>Copies a string, padded with zeros if it does not reach the offset.</summary>
    /// <exception cref="RefusedException">The copy would exceed the size limit of a value.</exception>
    public static byte[] Copy(ReadOnlySpan<byte> bytes, long offset, CommandContext at)
    {
        var length = Math.Max(bytes.Length, offset / 8 + 1);
        if (length > at.MaxValueBytes)
            throw new RefusedException(
                CommandErrors.GrowsTooLarge(length, at.MaxValueBytes, "bit offset is not an integer or out of range"));
        var copy = new byte[length];
        bytes.CopyTo(copy);
        return copy;
    }

    public static bool Get(ReadOnlySpan<byte> bytes, long offset) =>
        offset / 8 < bytes.Length && (bytes[(int)(offset / 8)] & MaskOf(offset)) != 0;

    public static void Set(Span<byte> bytes, long offset, bool bit)
    {
        ref var target = ref bytes[(int)(offset / 8)];
        target = (byte)(bit ? target | MaskOf(offset) : target & ~MaskOf(offset));
    }

    /// <summary>Counts the set bits in a range of offsets within the string.</summary>
    public static long Count(ReadOnlySpan<byte> bytes, RankRange range)
    {
        var start = range.Start;
        var end = range.End;
        var count = 0L;
        for (; start < end && start % 8 != 0; start++) count += Get(bytes, start) ? 1 : 0;
        for (; (end - start) % 64 != 0; end--) count += Get(bytes, end - 1) ? 1 : 0;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(bytes[(int)(start / 8)..(int)(end / 8)]))
            count += BitOperations.PopCount(word);
        return count;
    }

    /// <summary>Returns the first offset with the given bit in a range within the string, or null.</summary>
    public static long? Find(ReadOnlySpan<byte> bytes, RankRange range, bool bit)
    {
        var offset = range.Start;
        for (; offset < range.End && offset % 8 != 0; offset++)
        {
            if (Get(bytes, offset) == bit) return offset;
        }
        var whole = bytes[(int)(offset / 8)..(int)(range.End / 8)];
        var index = whole.IndexOfAnyExcept(bit ? byte.MinValue : byte.MaxValue);
        offset += 8L * (index >= 0 ? index : whole.Length);
        for (; offset < range.End; offset++)
        {
            if (Get(bytes, offset) == bit) return offset;
        }
        return null;
    }

    public static void And(Span<byte> result, ReadOnlySpan<byte> source)
    {
        Apply(result, source, static (a, b) => a & b);
        result[source.Length..].Clear();
    }

    public static void Or(Span<byte> result, ReadOnlySpan<byte> source) => Apply(result, source, static (a, b) => a | b);

    public static void Xor(Span<byte> result, ReadOnlySpan<byte> source) => Apply(result, source, static (a, b) => a ^ b);

    /// <summary>Adds a source to the bits that exactly one source has, and to those that any has.</summary>
    public static void One(Span<byte> result, Span<byte> seen, ReadOnlySpan<byte> source)
    {
        Apply(result, source, static (a, b) => a & ~b);
        Xor(result, seen);
        Or(seen, source);
        Xor(result, seen);
    }

    private static void Apply(Span<byte> result, ReadOnlySpan<byte> source, Func<ulong, ulong, ulong> operation)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(source);
        var target = MemoryMarshal.Cast<byte, ulong>(result);
        for (var i = 0; i < words.Length; i++) target[i] = operation(target[i], words[i]);
        for (var i = 8 * words.Length; i < source.Length; i++) result[i] = (byte)operation(result[i], source[i]);
    }

    private static int MaskOf(long offset) => 0x80 >> (int)(offset % 8);
}
