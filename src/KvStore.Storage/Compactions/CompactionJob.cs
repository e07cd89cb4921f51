using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Compactions;

/// <summary>Runs one <see cref="Compaction"/>, outside every lock.</summary>
internal static class CompactionJob
{
    private const int PaceBytes = 256 << 10;

    /// <returns>The manifest edit that installs the result.</returns>
    internal static ManifestEdit Run(
        StoreContext context,
        TableCatalog catalog,
        TableSet tables,
        Compaction compaction,
        SequenceNumber[] snapshots,
        Action<long> pace,
        TablePurge? purge)
    {
        var edit = new ManifestEdit();
        foreach (TableInfo table in compaction.Inputs)
            edit.Removed.Add((compaction.Level, table.Number));
        foreach (TableInfo table in compaction.Overlapped)
            edit.Removed.Add((compaction.OutputLevel, table.Number));
        if (compaction.Kind == CompactionKind.Move)
            edit.Added.Add((compaction.OutputLevel, compaction.Inputs[0]));
        else if (compaction.Kind != CompactionKind.Drop)
            Merge(context, catalog, tables, compaction, snapshots, pace, purge, edit);
        return edit;
    }

    private static void Merge(
        StoreContext context,
        TableCatalog catalog,
        TableSet tables,
        Compaction compaction,
        SequenceNumber[] snapshots,
        Action<long> pace,
        TablePurge? purge,
        ManifestEdit edit)
    {
        RangeTombstoneSet ranges = RangesOf(context, compaction);
        // A merge within level 0 keeps all tombstones, because it may omit older tables of that level.
        DeeperTables? deeper = compaction.OutputLevel == 0 ? null : new DeeperTables(tables, compaction.OutputLevel);
        var filter = new EntryFilter(snapshots, ranges, deeper);
        List<RangeTombstone> kept = filter.KeptRanges();
        long targetBytes = TargetBytesOf(compaction.OutputLevel, context.Options);
        // Outside a burst, a table that is merged within level 0 lives long, so it is compressed like a deeper one.
        int codecLevel = compaction.IsShortLived ? 0 : Math.Max(1, compaction.OutputLevel);
        KeyBoundaries boundaries = context.Options.Boundaries.In(compaction.OutputLevel);
        using var writing = new TableWriting(context, catalog, codecLevel, kept, targetBytes, boundaries);
        using InternalIterator entries = Open(context, compaction);
        long unpaced = 0;
        for (entries.SeekToFirst(); entries.Valid; entries.Next())
        {
            if (filter.Keep(entries.Key) && purge?.Drops(entries.Key) != true)
                writing.Add(entries.Key, entries.Value);
            unpaced += entries.Key.Length + entries.Value.Length;
            if (unpaced < PaceBytes)
                continue;
            if (context.Closing)
                throw new OperationCanceledException();
            pace(unpaced);
            unpaced = 0;
        }

        pace(unpaced);
        foreach (TableInfo table in writing.Finish())
            edit.Added.Add((compaction.OutputLevel, table));
    }

    /// <summary>
    /// Level 0 is limited by its number of tables. Deep levels have larger tables, so that a large store has fewer files. The
    /// factor is small, because the duration of a merge and the free space that it needs grow with it.
    /// </summary>
    private static long TargetBytesOf(int level, EngineOptions options)
    {
        if (level == 0)
            return long.MaxValue;
        if (level < 4)
            return options.TargetTableBytes;
        long enlarged = long.CreateSaturating((level == 4 ? 2.0 : 4.0) * options.TargetTableBytes);
        if (options.ReserveBytes == 0)
            return enlarged;

        // A full disk frees deleted data by rewriting one table at a time within the reserve, which also holds the deletes.
        return Math.Clamp(options.ReserveBytes / 2, options.TargetTableBytes, enlarged);
    }

    private static MergingIterator Open(StoreContext context, Compaction compaction)
    {
        var sources = new List<InternalIterator>();
        if (compaction.Level == 0)
            sources.AddRange(compaction.Inputs.Select(
                table => (InternalIterator)new LevelIterator(context.TableCache, [table], false, true)));
        else
            sources.Add(new LevelIterator(context.TableCache, compaction.Inputs, false, true));
        if (compaction.Overlapped.Length > 0)
            sources.Add(new LevelIterator(context.TableCache, compaction.Overlapped, false, true));
        return new MergingIterator([.. sources]);
    }

    private static RangeTombstoneSet RangesOf(StoreContext context, Compaction compaction)
    {
        var all = new List<RangeTombstone>();
        foreach (TableInfo table in compaction.All.Where(table => table.RangeTombstones > 0))
        {
            using TableLease lease = context.TableCache.Acquire(table);
            all.AddRange(lease.Reader.RangeTombstones);
        }

        return RangeTombstoneSet.Of(all);
    }
}
