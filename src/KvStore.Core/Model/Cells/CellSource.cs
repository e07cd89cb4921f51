using System.Collections.Immutable;

namespace KvStore.Core.Cells;

/// <summary>
/// The holder's side of a <see cref="CellFetch"/>. It returns a range's cells if most are needed, and otherwise the sums of its
/// subranges.
/// </summary>
internal static class CellSource
{
    public const int MaxQueries = 64;

    public const int Fanout = 16;

    /// <summary>The approximate limit on the bytes of cells and names in one message. A larger cell is sent alone.</summary>
    internal const int MessageBytes = 128 * 1024;

    /// <summary>Returns pieces that together cover the requested ranges, in order.</summary>
    /// <exception cref="CellsException">A page is unreadable.</exception>
    public static ImmutableArray<CellRangeContent> Answer(CellMap cells, IEnumerable<CellRangeQuery> queries)
    {
        var pieces = new List<CellRangeContent>();
        var bytesLeft = (long)MessageBytes;
        foreach (var (range, held) in queries)
        {
            var (rank, count, sum) = range.In(cells);
            if (bytesLeft <= 0) pieces.Add(new CellRangeContent(range, sum, Cells: null));
            else if (count <= Fanout || held <= count / 4) Send(cells, range, sum, pieces, ref bytesLeft);
            else Divide(cells, range, (rank, count), pieces, ref bytesLeft);
        }
        return [.. pieces];
    }

    private static void Send(CellMap cells, CellRange range, ulong sum, List<CellRangeContent> pieces, ref long bytesLeft)
    {
        var sent = new List<Cell>();
        var sentSum = 0UL;
        foreach (var cell in range.Of(cells))
        {
            if (bytesLeft <= 0)
            {
                var bound = CellNode.Between(sent[^1].Name, cell.Name);
                pieces.Add(new CellRangeContent(range with { To = bound }, sentSum, [.. sent]));
                pieces.Add(new CellRangeContent(range with { From = bound }, unchecked(sum - sentSum), Cells: null));
                return;
            }
            sent.Add(cell);
            bytesLeft -= cell.Bytes;
            sentSum = unchecked(sentSum + cell.Hash);
        }
        pieces.Add(new CellRangeContent(range, sum, [.. sent]));
    }

    private static void Divide(
        CellMap cells, CellRange range, (long Rank, long Count) all, List<CellRangeContent> pieces, ref long bytesLeft)
    {
        var parts = Math.Min(Fanout, all.Count / (Fanout / 2));
        for (var part = 1; part < parts && bytesLeft > 0; part++)
        {
            Cell[] around = [.. cells.TreeOf(range.Type).From(all.Rank + all.Count * part / parts - 1).Take(2)];
            var first = range with { To = CellNode.Between(around[0].Name, around[1].Name) };
            pieces.Add(new CellRangeContent(first, first.In(cells).Sum, Cells: null));
            range = range with { From = first.To };
            bytesLeft = bytesLeft - 2L * first.To.Length;
        }
        pieces.Add(new CellRangeContent(range, range.In(cells).Sum, Cells: null));
    }
}
