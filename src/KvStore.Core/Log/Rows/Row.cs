namespace KvStore.Core.Rows;

/// <summary>One entry of a partition's sorted rows. Keys are ordered as unsigned bytes.</summary>
internal readonly record struct Row(byte[] Key, ReadOnlyMemory<byte> Value);

/// <summary>The keys from <paramref name="Begin"/> up to, but excluding, <paramref name="End"/>.</summary>
internal readonly record struct RowRange(byte[] Begin, byte[] End)
{
    /// <summary>Every row. No key begins with 0xFF.</summary>
    public static readonly RowRange All = new([], [0xFF]);

    public bool IsEmpty => Begin.AsSpan().SequenceCompareTo(End) >= 0;

    public static RowRange WithPrefix(byte[] prefix)
    {
        var last = prefix.AsSpan().LastIndexOfAnyExcept((byte)0xFF);
        return new RowRange(prefix, [.. prefix.AsSpan(0, last), (byte)(prefix[last] + 1)]);
    }

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Begin) >= 0 && key.SequenceCompareTo(End) < 0;
}
