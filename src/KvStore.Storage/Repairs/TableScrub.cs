using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Repairs;

/// <summary>
/// Checks every block of some tables, in steps, and adds the tables that fail to <see cref="DamagedTables"/>. Between steps it
/// holds no file, and it skips tables that a compaction has replaced. Used by one thread at a time.
/// </summary>
internal sealed class TableScrub(StoreContext context, StoreViews views, IEnumerable<TableInfo> tables)
{
    private readonly Queue<TableInfo> _tables = new(tables.OrderBy(table => table.Number.Value));
    private Queue<BlockLocation>? _blocks;

    /// <summary>The number of the table that is being read, from which a later scrub can resume; null at the end.</summary>
    internal ulong? Position => _tables.TryPeek(out TableInfo? table) ? table.Number.Value : null;

    internal long RemainingBytes => _tables.Sum(table => table.FileSize) - (_blocks?.Peek().Offset ?? 0);

    /// <summary>Reads about this many bytes of one table, and returns how many. REQUIRES: there is a position.</summary>
    internal long Step(int maxBytes)
    {
        context.Health.Check(_tables.Count > 0, "A scrub that has ended takes no step.");
        TableInfo table = _tables.Peek();
        long bytes = 0;
        ReadView view = views.Take();
        try
        {
            if (view.Tables.All.Contains(table))
            {
                using TableLease lease = context.TableCache.Acquire(table);
                if (_blocks is null)
                    TableMetadata.Check(lease.Reader.File);
                _blocks ??= new(TableBlocks.Of(lease.Reader).Select(block => block.Location));
                for (; bytes < maxBytes && _blocks.TryDequeue(out BlockLocation block); bytes += block.Size)
                    lease.Reader.File.Read(block).Release();
                if (_blocks.Count > 0)
                    return bytes;
            }
        }
        catch (StorageException e)
        {
            string path = context.PathOf(FileNames.Table(table.Number));
            context.Damage.Add(table.Number, e as CorruptionException ?? new CorruptionException(path, 0, e.Message));
        }
        finally
        {
            view.Release();
        }

        _tables.Dequeue();
        _blocks = null;
        return bytes;
    }
}
