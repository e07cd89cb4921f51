using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Chooses the next compaction. Pure: the same tables, busy set and oldest snapshot give the same choice.
/// <para>Tables entirely covered by a range tombstone are dropped right after a flush (<see cref="CoveredTables"/>).
/// Otherwise the level furthest above its target comes first (level 0 counts tables, the others bytes), then tables that
/// are mostly tombstones. Within a level it picks the table with the fewest overlapping bytes in the next level per byte of its
/// own.</para>
/// <para>A compaction out of level 0 takes the oldest table and every table that overlaps the chosen ones, and one within level 0
/// takes the newest tables, so that no older entry is left above a newer one.</para>
/// </summary>
internal static class CompactionPicker
{
    /// <summary>Level 0 is merged within itself while it overlaps over this many times its size.</summary>
    private const int MaxLevel0Amplification = 3;

    /// <summary>The limit on the small tables of a level, which ingestion adds. Each costs a file.</summary>
    internal const int MaxSmallTables = 800;

    /// <summary>The blocks that a merge of level 0 holds may have the size of two memtables, or this size.</summary>
    private const long MinMergeBytes = 20 << 20;

    internal static Compaction? Pick(
        TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy, SequenceNumber oldestSnapshot)
    {
        if (PickSmall(tables, options, busy) is { } neighbors)
            return neighbors;
        foreach (int level in Enumerable.Range(0, TableSet.LevelCount - 1)
            .Where(level => Score(tables, options, level) >= 1)
            .OrderByDescending(level => Score(tables, options, level)))
        {
            if (PickFrom(tables, options, level, busy) is { } sized)
                return sized;
        }

        return PickTombstones(tables, options, busy, oldestSnapshot);
    }

    /// <summary>
    /// Merges the newest tables of level 0 with each other if damage keeps them from moving down, so that they do not pile up.
    /// </summary>
    internal static Compaction? PickAboveDamage(
        TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy, IReadOnlySet<FileNumber> damaged)
    {
        TableInfo[] newest = [.. tables.Levels[0].TakeWhile(table => !damaged.Contains(table.Number))];
        if (newest.Length < Math.Max(2, options.Level0CompactionTrigger) || newest.Any(table => busy.Contains(table.Number)))
            return null;
        bool isBlocked = newest.Length < tables.Levels[0].Length
            || Build(tables, 0, 1, OldestOfLevel0(tables)).Overlapped.Any(table => damaged.Contains(table.Number));
        return isBlocked ? Build(tables, 0, 0, WithoutLargeOldest(newest)) : null;
    }

    /// <summary>Returns a level's size relative to its target. A score of 1 or more calls for compaction.</summary>
    internal static double Score(TableSet tables, EngineOptions options, int level)
    {
        if (level == 0)
            return (double)tables.Levels[0].Length / options.Level0CompactionTrigger;
        return tables.BytesOf(level) / TargetBytesOf(options, level);
    }

    /// <summary>Returns the size at which a level other than 0 is compacted.</summary>
    internal static double TargetBytesOf(EngineOptions options, int level) =>
        options.LevelBaseBytes * Math.Pow(options.LevelMultiplier, level - 1);

    /// <summary>Picks the oldest tables of level 0 for level 1, however few they are.</summary>
    internal static Compaction? PickOutOfLevel0(TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy)
    {
        Compaction compaction = Build(tables, 0, 1, OldestThatFit(OldestOfLevel0(tables), options));
        return tables.Levels[0].Concat(compaction.Overlapped).Any(table => busy.Contains(table.Number)) ? null : compaction;
    }

    /// <summary>Returns the oldest table of level 0 with all that overlap it, directly or not, newest first.</summary>
    internal static TableInfo[] OldestOfLevel0(TableSet tables)
    {
        TableInfo[] level0 = tables.Levels[0];
        var chosen = new List<TableInfo> { level0[^1] };
        for (bool grew = true; grew;)
        {
            TableInfo[] more = [.. level0.Where(table => !chosen.Contains(table) && chosen.Any(other => Overlap(table, other)))];
            chosen.AddRange(more);
            grew = more.Length > 0;
        }

        return [.. level0.Where(chosen.Contains)];
    }

    /// <summary>Returns the compaction of the inputs with the tables that they overlap in the output level.</summary>
    internal static Compaction Build(TableSet tables, int level, int outputLevel, TableInfo[] inputs)
    {
        byte[] begin = inputs.Select(table => InternalKey.UserKey(table.Smallest).ToArray()).Min(ByteOrder.Instance)!;
        byte[] end = inputs.Select(table => InternalKey.UserKey(table.Largest).ToArray()).Max(ByteOrder.Instance)!;
        TableInfo[] overlapped = level == outputLevel ? [] : [.. tables.Overlapping(outputLevel, begin, end)];
        bool move = inputs.Length == 1 && overlapped.Length == 0 && level != outputLevel;
        return new Compaction(move ? CompactionKind.Move : CompactionKind.Merge, level, outputLevel, inputs, overlapped);
    }

    private static Compaction? PickFrom(TableSet tables, EngineOptions options, int level, IReadOnlySet<FileNumber> busy)
    {
        if (level == 0)
            return PickLevel0(tables, options, busy);
        return tables.Levels[level]
            .Where(table => !busy.Contains(table.Number))
            .Select(table => Build(tables, level, level + 1, [table]))
            .Where(compaction => !compaction.All.Any(table => busy.Contains(table.Number)))
            .MinBy(BytesDraggedAlong)?
            .Respecting(options.Boundaries);
    }

    /// <summary>Returns the bytes to rewrite in the next level per byte of input.</summary>
    private static double BytesDraggedAlong(Compaction compaction) =>
        (double)compaction.Overlapped.Sum(table => table.FileSize) / Math.Max(1, compaction.Inputs[0].FileSize);

    private static Compaction? PickLevel0(TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy)
    {
        if (tables.Levels[0].Any(table => busy.Contains(table.Number)))
            return null;
        Compaction compaction = Build(tables, 0, 1, OldestThatFit(OldestOfLevel0(tables), options));
        if (compaction.Inputs.Length == tables.Levels[0].Length && StaysInLevel0(compaction, options))
            return Build(tables, 0, 0, WithoutLargeOldest(compaction.Inputs));
        return compaction.All.Any(table => busy.Contains(table.Number)) ? null : compaction;
    }

    /// <summary>Omits the newest tables while a block of each is too much memory. A block holds a whole value.</summary>
    private static TableInfo[] OldestThatFit(TableInfo[] newestFirst, EngineOptions options) =>
        newestFirst.Length > options.Level0CompactionTrigger
        && newestFirst.Sum(table => Math.Max(table.LargestValue, table.RawBytes / Math.Max(1, table.Entries)))
            > Math.Max(MinMergeBytes, 2 * options.MemtableBytes)
            ? OldestThatFit(newestFirst[1..], options)
            : newestFirst;

    /// <summary>
    /// Whether the inputs are too small to be worth rewriting level 1, as the flushes of checkpoints are. Tombstones are small
    /// too, but free space only when they move down.
    /// </summary>
    private static bool StaysInLevel0(Compaction compaction, EngineOptions options) =>
        compaction.Inputs is { Length: > 1 } inputs
        && compaction.Overlapped.Sum(table => table.RawBytes) > MaxLevel0Amplification * inputs.Sum(table => table.RawBytes)
        && inputs.All(table => table.RangeTombstones == 0)
        && inputs.Sum(table => table.Tombstones) < options.TombstoneCompactionRatio * inputs.Sum(table => table.Entries);

    /// <summary>Omits the oldest table while it is over twice as large as the newer ones together.</summary>
    internal static TableInfo[] WithoutLargeOldest(TableInfo[] newestFirst) =>
        newestFirst is [.. { Length: > 1 } newer, var oldest] && oldest.RawBytes > 2 * newer.Sum(table => table.RawBytes)
            ? WithoutLargeOldest(newer)
            : newestFirst;

    private static Compaction? PickTombstones(
        TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy, SequenceNumber oldestSnapshot)
    {
        for (int level = 1; level < tables.Depth; level++)
        {
            bool bottom = level == tables.Depth - 1;
            foreach (TableInfo table in tables.Levels[level])
            {
                if (busy.Contains(table.Number) || table.LargestSequence > oldestSnapshot || !IsMostlyTombstones(table, options))
                    continue;
                // Dropping the covered tables first spares the merge their neighbors, which have nothing to lose.
                if (CoveredTables.Pick(tables, table.KnownRanges ?? [], busy, [oldestSnapshot]) is [var covered, ..])
                    return covered;
                Compaction compaction = bottom || HasOnlySpentRanges(tables, level, table, options)
                    ? new Compaction(CompactionKind.Merge, level, level, [table], [])
                    : Build(tables, level, level + 1, [table]);
                if (!compaction.All.Any(input => busy.Contains(input.Number)))
                    return compaction with { Kind = CompactionKind.Merge };
            }
        }

        return null;
    }

    /// <summary>Merges adjacent small tables within a level that has too many.</summary>
    private static Compaction? PickSmall(TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy)
    {
        for (int level = 1; level < tables.Depth; level++)
        {
            if (tables.Levels[level].Length <= MaxSmallTables || tables.Levels[level].Count(IsSmall) <= MaxSmallTables)
                continue;
            // A compaction from the level above may be writing into a gap between the tables.
            if (tables.Levels[level - 1].Any(table => busy.Contains(table.Number)))
                continue;
            List<TableInfo> run = FirstRun(tables.Levels[level], IsSmall, options.TargetTableBytes, options.Boundaries.In(level));
            if (run.Count > 1)
                return Build(tables, level, level, [.. run]);
        }

        return null;

        bool IsSmall(TableInfo table) => table.FileSize < options.TargetTableBytes / 8 && !busy.Contains(table.Number);
    }

    /// <summary>Returns the first several adjacent small tables that fit into one, or fewer than two if there are none.</summary>
    private static List<TableInfo> FirstRun(
        TableInfo[] level, Predicate<TableInfo> isSmall, long maxBytes, KeyBoundaries boundaries)
    {
        var run = new List<TableInfo>();
        long bytes = 0;
        foreach (TableInfo table in level)
        {
            // The output of a merge across a boundary would be cut into the same small tables, and be picked again forever.
            bool continues = run.Count > 0 && isSmall(table) && bytes + table.FileSize <= maxBytes
                && !boundaries.AreCrossed(run[0], table);
            if (!continues && run.Count > 1)
                break;
            if (!continues)
            {
                run.Clear();
                bytes = 0;
            }

            if (!isSmall(table))
                continue;
            run.Add(table);
            bytes += table.FileSize;
        }

        return run;
    }

    /// <summary>Whether a table is due only for range tombstones that hide nothing deeper, and can go in place.</summary>
    private static bool HasOnlySpentRanges(TableSet tables, int level, TableInfo table, EngineOptions options) =>
        !IsMostlyPointTombstones(table, options)
        && table.KnownRanges is { } ranges
        && !ranges.Any(range => new DeeperTables(tables, level).MayHold(range.Begin, range.End));

    private static bool IsMostlyTombstones(TableInfo table, EngineOptions options) =>
        table.RangeTombstones > 0 || IsMostlyPointTombstones(table, options);

    private static bool IsMostlyPointTombstones(TableInfo table, EngineOptions options) =>
        table.Tombstones >= Math.Max(1, options.TombstoneCompactionRatio * table.Entries);

    private static bool Overlap(TableInfo a, TableInfo b) =>
        TableSet.Overlaps(a, InternalKey.UserKey(b.Smallest).ToArray(), InternalKey.UserKey(b.Largest).ToArray());
}
