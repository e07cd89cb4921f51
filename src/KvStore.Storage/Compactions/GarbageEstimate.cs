using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Estimates the share of the tables' bytes that a full compaction would drop, by looking up the entries of a sample of blocks.
/// Counting tombstones would not do: a range tombstone can cover any amount of data, and a small value can replace a large one.
/// The cost does not depend on the size of the store.
/// </summary>
internal static class GarbageEstimate
{
    private const int SampledBlocks = 64;

    /// <summary>Multiples of this ratio cover the tables evenly, and coincide with no period in the data.</summary>
    private const double GoldenRatio = 0.6180339887498949;

    /// <param name="cache">Opens the tables.</param>
    /// <param name="view">A view with at least one table.</param>
    /// <param name="horizon">The oldest sequence number that a read may use.</param>
    internal static double ShareOf(TableCache cache, ReadView view, SequenceNumber horizon)
    {
        TableInfo[] tables = [.. view.Tables.All];
        long total = tables.Sum(table => table.FileSize), before = 0;
        int index = 0;
        double sum = 0;
        // In a small store, many positions fall into the same block.
        var shares = new Dictionary<(int Table, BlockLocation Block), double>();
        foreach (long position in Enumerable.Range(1, SampledBlocks).Select(i => (long)(i * GoldenRatio % 1 * total)).Order())
        {
            while (position >= before + tables[index].FileSize)
                before += tables[index++].FileSize;
            using TableLease lease = cache.Acquire(tables[index]);
            BlockLocation block = lease.Reader.SampleBlock((double)(position - before) / tables[index].FileSize);
            if (!shares.ContainsKey((index, block)))
                shares[(index, block)] = ShareOfBlock(cache, view, horizon, lease.Reader, block);
            sum += shares[(index, block)];
        }

        return sum / SampledBlocks;
    }

    private static double ShareOfBlock(
        TableCache cache, ReadView view, SequenceNumber horizon, TableReader table, BlockLocation block)
    {
        long all = 0, garbage = 0;
        table.VisitBlock(block, (key, valueLength) =>
        {
            all += key.Length + valueLength;
            if (PointReader.IsObsolete(cache, view, key, horizon))
                garbage += key.Length + valueLength;
        });
        return all == 0 ? 0 : (double)garbage / all;
    }
}
