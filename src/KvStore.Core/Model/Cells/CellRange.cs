using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>A half-open range of the cell names of one type.</summary>
/// <param name="Type">The cells' type.</param>
/// <param name="From">The inclusive lower bound.</param>
/// <param name="To">The exclusive upper bound; empty for unbounded.</param>
internal readonly record struct CellRange(ObjectType Type, ReadOnlyMemory<byte> From = default, ReadOnlyMemory<byte> To = default)
{
    public bool Contains(ReadOnlySpan<byte> name) =>
        name.SequenceCompareTo(From.Span) >= 0 && (To.IsEmpty || name.SequenceCompareTo(To.Span) < 0);

    /// <summary>The rank of its first cell, their number and their sum.</summary>
    internal (long Rank, long Count, ulong Sum) In(CellMap cells)
    {
        var tree = cells.TreeOf(Type);
        var first = From.IsEmpty ? default : tree.Below(From.Span);
        var end = To.IsEmpty ? (tree.Root.Count, tree.Root.Sum) : tree.Below(To.Span);
        return (first.Count, end.Count - first.Count, unchecked(end.Sum - first.Sum));
    }

    internal IEnumerable<Cell> Of(CellMap cells) => In(cells) is { Count: > 0 } found
        ? cells.TreeOf(Type).From(found.Rank).Take((int)Math.Min(found.Count, int.MaxValue))
        : [];
}

/// <summary>A query for a range that may differ.</summary>
/// <param name="Range">The range.</param>
/// <param name="Held">The number of cells that the requester has in it.</param>
internal readonly record struct CellRangeQuery(CellRange Range, long Held);

/// <summary>A holder's content of a range.</summary>
/// <param name="Range">The range.</param>
/// <param name="Sum">The sum of its cells' hashes.</param>
/// <param name="Cells">All its cells; null if only the sum is sent.</param>
internal readonly record struct CellRangeContent(CellRange Range, ulong Sum, Cell[]? Cells);
