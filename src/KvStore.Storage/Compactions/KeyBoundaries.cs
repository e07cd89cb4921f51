using KvStore.Storage.Format;

namespace KvStore.Storage.Compactions;

/// <summary>
/// The keys at which compactions begin a new table in the deep levels. The owner of a store puts them around the ranges that it
/// exports, replaces or deletes as a whole, so that those consist of whole tables. Immutable.
/// </summary>
internal sealed class KeyBoundaries(IEnumerable<byte[]> keys)
{
    /// <summary>The first level that is cut. Level 1 is rewritten too often to consist of many small files.</summary>
    internal const int FirstLevel = 2;

    internal static readonly KeyBoundaries None = new([]);

    private readonly byte[][] _keys = [.. keys.Order(ByteOrder.Instance)];

    /// <summary>Returns the boundaries that apply to a level.</summary>
    internal KeyBoundaries In(int level) => level >= FirstLevel ? this : None;

    internal KeyBoundaries With(byte[] key) => new(_keys.Append(key));

    internal bool Contains(byte[] key) => Array.BinarySearch(_keys, key, ByteOrder.Instance) >= 0;

    /// <summary>Returns the first boundary after a key, or null.</summary>
    internal byte[]? After(ReadOnlySpan<byte> key)
    {
        int low = 0, high = _keys.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (key.SequenceCompareTo(_keys[middle]) < 0)
                high = middle;
            else
                low = middle + 1;
        }

        return low < _keys.Length ? _keys[low] : null;
    }

    /// <summary>Whether there is a boundary between the start of one table and the end of another.</summary>
    internal bool AreCrossed(TableInfo first, TableInfo last) =>
        After(InternalKey.UserKey(first.Smallest)) is { } boundary && !UserKeyRange.EndsBefore(last, boundary);

    /// <summary>Whether a boundary separates the keys before a range from those after it.</summary>
    internal bool Divide(UserKeyRange range) =>
        Contains(range.Begin) || (After(range.Begin) is { } boundary && ByteOrder.Instance.Compare(boundary, range.End) <= 0);
}
