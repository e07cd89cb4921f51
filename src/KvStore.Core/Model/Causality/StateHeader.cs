namespace KvStore.Core.Causality;

/// <summary>
/// The header of an encoded state with one plain value: all its bytes before that value, which are the clock, the dot, the
/// metadata and the value's length. A dot identifies one value, so two states with the same header are equal.
/// <para>A header is not a valid state, so code that mistakes it for one finds damage instead of an empty value.</para>
/// </summary>
internal static class StateHeader
{
    /// <summary>A shorter state is always sent whole. Its bytes cost less than asking for them after a difference.</summary>
    public const int MinStateBytes = 512;

    /// <summary>Returns the length of a state's header, or 0 if the state must be sent whole.</summary>
    public static int LengthIn(ReadOnlySpan<byte> stored)
    {
        if (stored.Length < MinStateBytes) return 0;
        var valueLength = SiblingSetCodec.LengthOfOnlyValue(stored);
        return valueLength > 0 ? stored.Length - valueLength : 0;
    }

    /// <summary>Returns the header of a state that has one plain value, without copying that value.</summary>
    public static byte[] Of(SiblingSet state)
    {
        var only = state.Siblings[0];
        var withEmptyValue = new SiblingSet(state.Context, only.WithValue(default));
        var bytes = new byte[SiblingSetCodec.MaxSize(withEmptyValue) + ClockCodec.MaxVarint];
        var startOfLength = SiblingSetCodec.Write(bytes, withEmptyValue) - 1;
        return bytes[..(startOfLength + ClockCodec.WriteVarint(bytes.AsSpan(startOfLength), (ulong)only.Value.Length))];
    }

    /// <summary>Whether a header belongs to an encoded state.</summary>
    public static bool Matches(ReadOnlySpan<byte> header, ReadOnlySpan<byte> stored) =>
        !header.IsEmpty && stored.StartsWith(header);

    /// <summary>
    /// Returns the state with an empty value, or null if the header is damaged. Never store or replicate the result.
    /// </summary>
    public static SiblingSet? Decode(ReadOnlySpan<byte> header)
    {
        if (header.IsEmpty) return null;
        byte[] withEmptyValue = [.. header[..StartOfLength(header)], 0];
        return SiblingSetCodec.TryRead(withEmptyValue, out var state) ? state : null;
    }

    /// <summary>Returns the length of the value that follows an intact header.</summary>
    public static int ValueLengthOf(ReadOnlySpan<byte> header)
    {
        var last = header[StartOfLength(header)..];
        return ClockCodec.TryReadVarint(ref last, out var length) ? (int)length : 0;
    }

    /// <summary>The length is the last varint, and the one before it ends at a byte without the continuation bit.</summary>
    private static int StartOfLength(ReadOnlySpan<byte> header) => header[..^1].LastIndexOfAnyInRange((byte)0, (byte)0x7F) + 1;
}
