using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Images;

/// <summary>
/// Chooses the tables of an image, and writes those that do not exist as temporary files. Owned by a <see cref="RangeExport"/>.
/// Not thread-safe, except for <see cref="Cancel"/>.
/// <para>Invariants:
/// 1. The memtables and levels 0 and 1 become level 1. The part of a deeper table keeps its level, because whole tables with
///    newer entries may be above it.
/// 2. A tombstone is omitted only if no deeper table may hold its keys.</para>
/// <para>Asserting them would read the image again. <c>ReplaceSpec</c> checks them.</para>
/// </summary>
internal sealed class ImageBuilder(
    StoreContext context, TableCatalog catalog, BackgroundWork background, UserKeyRange range, SequenceNumber sequence)
{
    private const int CheckBytes = 1 << 20;

    private readonly HashSet<FileNumber> _written = [];
    private volatile bool _isCancelled;

    internal ImageContents Build(ReadView view)
    {
        TableSet all = view.Tables;
        MemTable[] memtables = [view.Active, .. view.Immutables];
        List<TableInfo[]> upper = [.. all.Intersecting(0, range).Select(table => new[] { table })];
        upper.Add([.. all.Intersecting(1, range)]);
        List<ImageTable> tables = Merge(all, 1, memtables, upper);
        for (int level = KeyBoundaries.FirstLevel; level < all.Depth; level++)
        {
            foreach (TableInfo table in all.Intersecting(level, range))
            {
                if (range.Contains(table))
                    tables.Add(new ImageTable(level, table.Number, table.FileSize));
                else
                    tables.AddRange(Merge(all, level, [], [[table]]));
            }
        }

        return new ImageContents(range, tables);
    }

    internal bool HasWritten(FileNumber table) => _written.Contains(table);

    internal string PathOf(FileNumber table) =>
        context.PathOf(HasWritten(table) ? FileNames.Temporary(table) : FileNames.Table(table));

    /// <summary>Makes a running <see cref="Build"/> throw soon.</summary>
    internal void Cancel() => _isCancelled = true;

    internal void DeleteWritten()
    {
        foreach (FileNumber table in _written)
            context.DeleteUnlisted(FileNames.Temporary(table));
        _written.Clear();
    }

    /// <summary>Writes what memtables and sorted runs of tables have in the range, as tables of one level.</summary>
    private List<ImageTable> Merge(TableSet all, int level, MemTable[] memtables, List<TableInfo[]> runs)
    {
        IEnumerable<RangeTombstone> tombstones = memtables.SelectMany(memtable => memtable.RangeList())
            .Concat(runs.SelectMany(run => run).SelectMany(context.RangeTombstonesOf))
            .Where(tombstone => tombstone.Sequence <= sequence);
        RangeTombstoneSet clipped = RangeTombstoneSet.Of([.. range.Inside(tombstones)]);
        var filter = new EntryFilter([sequence], clipped, new DeeperTables(all, level));

        // The receiver waits for the upper levels, and soon rewrites them, so they get the fast codec of flushes.
        int codecLevel = level == 1 ? 0 : level;
        using var writing = new TableWriting(context, catalog, codecLevel, filter.KeptRanges(), context.Options.TargetTableBytes)
        {
            IsTemporary = true,
        };
        using var entries = new MergingIterator(
        [
            .. memtables.Select(memtable => memtable.NewIterator()),
            .. runs.Select(run => new LevelIterator(context.TableCache, run, fillCache: false, sequential: true)),
        ]);
        Copy(entries, filter, writing);
        IReadOnlyList<TableInfo> written = writing.Finish();
        _written.UnionWith(written.Select(table => table.Number));
        return [.. written.Select(table => new ImageTable(level, table.Number, table.FileSize))];
    }

    private void Copy(InternalIterator entries, EntryFilter filter, TableWriting writing)
    {
        long bytes = 0;
        for (entries.Seek(range.SeekKey); entries.Valid && range.Contains(InternalKey.UserKey(entries.Key)); entries.Next())
        {
            if (InternalKey.Sequence(entries.Key) <= sequence && filter.Keep(entries.Key))
                writing.Add(entries.Key, entries.Value);
            bytes += entries.Key.Length + entries.Value.Length;
            if (bytes < CheckBytes)
                continue;
            bytes = 0;
            ObjectDisposedException.ThrowIf(_isCancelled, typeof(RangeExport));

            // An export that filled the disk would make concurrent writes fail.
            if (!background.HasRoomFor(CheckBytes))
                throw new DiskFullException("export", context.Directory, 28, "no space for the merged tables of an image");
        }
    }
}
