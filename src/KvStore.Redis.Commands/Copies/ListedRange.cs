using KvStore.Core.Placement;

namespace KvStore.Redis.Commands.Copies;

/// <summary>All keys that a listing has found between two positions. Immutable.</summary>
/// <param name="Request">The listing.</param>
/// <param name="Keys">The keys, ordered by position.</param>
/// <param name="Next">The position after the range; null at the end of the bucket.</param>
internal sealed record ListedRange(ListingRequest Request, ScannedKey[] Keys, ScanPosition? Next)
{
    public bool Contains(ScanPosition position) => Request.From <= position && (Next is not { } end || position < end);

    /// <summary>Returns about <paramref name="count"/> keys from a position in the range, and the position after them.</summary>
    public (ArraySegment<ScannedKey> Keys, ScanPosition? Next) Page(ScanPosition from, int count)
    {
        var start = IndexOf(from);
        var end = start + Math.Min(count, Keys.Length - start);
        // A cursor cannot point between keys that share a position.
        while (end < Keys.Length && Keys[end].Position == Keys[end - 1].Position) end++;
        return (new ArraySegment<ScannedKey>(Keys, start, end - start), end < Keys.Length ? Keys[end].Position : Next);
    }

    /// <summary>Returns the index of the first key at or after a position.</summary>
    private int IndexOf(ScanPosition position)
    {
        var low = 0;
        var high = Keys.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Keys[middle].Position < position) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}

internal readonly record struct ScannedKey(ScanPosition Position, ReadOnlyMemory<byte> Name);
