using KvStore.Storage.Format;

namespace KvStore.Storage.Repairs;

/// <summary>An unreadable data block. Its keys are unknown, but the index bounds them.</summary>
/// <param name="Offset">Its position in the file.</param>
/// <param name="After">An internal key before its entries, and at or after those of the previous block.</param>
/// <param name="Through">Its separator in the index.</param>
internal sealed record DamagedBlock(long Offset, byte[] After, byte[] Through)
{
    /// <summary>The lowest user key that it may hold.</summary>
    internal byte[] First { get; } = InternalKey.UserKey(After).ToArray();

    /// <summary>The highest user key that it may hold.</summary>
    internal byte[] Last { get; } = InternalKey.UserKey(Through).ToArray();

    /// <summary>Whether it may hold further entries of the previous block's last key.</summary>
    internal bool MayContinue(ReadOnlySpan<byte> key) =>
        key.SequenceEqual(First) && InternalKey.Sequence(After) != SequenceNumber.Max;

    /// <summary>Whether the table's newest entry of a key, if it has one, is in this block.</summary>
    internal bool Spans(ReadOnlySpan<byte> key)
    {
        // A shortened separator is no entry, so its key is in the block that follows it.
        int order = key.SequenceCompareTo(First);
        return (order > 0 || (order == 0 && InternalKey.Sequence(After) == SequenceNumber.Max))
            && (key.SequenceCompareTo(Last) < 0
                || (key.SequenceEqual(Last) && InternalKey.Sequence(Through) != SequenceNumber.Max));
    }
}
