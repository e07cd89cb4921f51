using KvStore.Storage.Commits;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Images;

/// <summary>
/// Replaces a key range with imported tables, in one manifest edit. Thread-safe; replacements of different ranges take turns only
/// for their skip records and edits.
/// <para>Invariants:
/// 1. A synced skip record has passed the imported sequence numbers before the edit, so every later write is newer.
/// 2. The edit leaves none of the store's own entries and range tombstones in the range, and recovery replays none. Their
///    sequence numbers cannot be compared with the imported ones.
/// 3. A snapshot knows of the replacement before it can read a view that includes it.</para>
/// <para>Only 1 is asserted. <c>ReplaceSpec</c> checks 2 and 3.</para>
/// </summary>
internal sealed class ImageInstaller(
    StoreContext context, TableCatalog catalog, StoreViews views, CommitQueue commits, WriteAdmission admission,
    BackgroundWork background, DiskSpace space, TableInstaller ingestion, Action flush)
{
    private volatile ReplacedRanges _replaced = new();

    /// <summary>The ranges that will be replaced from now on.</summary>
    internal ReplacedRanges Replaced => _replaced;

    /// <summary>Whether a few more flushes would throttle writers, while other work is about to prevent that.</summary>
    private bool IsLevel0Crowded => admission.Level0Tables >= context.Options.Level0SlowdownTrigger - 2
        && (background.Running > 0 || background.Claims.Count > 0);

    internal void Replace(ImportedTables image)
    {
        var excision = new RangeExcision(context, catalog, image.Range);
        commits.FinishInsertions();
        MemTable? unflushed = NewestMemtableIn(excision);
        var claim = new RangeClaim(image.Range) { HoldsLevel0 = unflushed is not null };
        lock (context.Gate)
        {
            while (unflushed is not null && IsLevel0Crowded)
                background.WaitImpatiently();
            background.AddClaim(claim);
        }

        try
        {
            if (unflushed is not null)
                Flush(unflushed);
            Plan plan = Reserve(claim, image, excision);
            ManifestEdit edit = WriteRemainders(plan, excision);
            ingestion.BetweenTables(() => Install(edit, image, excision));
        }
        finally
        {
            excision.DeleteWritten();
            background.RemoveClaim(claim);
        }
    }

    private MemTable? NewestMemtableIn(RangeExcision excision)
    {
        ReadView view = views.Take();
        try
        {
            return view.Immutables.Prepend(view.Active).FirstOrDefault(excision.IsIn);
        }
        finally
        {
            view.Release();
        }
    }

    private void Flush(MemTable memtable)
    {
        lock (context.Gate)
        {
            if (memtable != views.Active)
            {
                background.AwaitFlushed(memtable);
                return;
            }
        }

        flush();
    }

    /// <summary>Waits until no compaction uses the tables and levels that the replacement needs, and claims them.</summary>
    private Plan Reserve(RangeClaim claim, ImportedTables image, RangeExcision excision)
    {
        while (true)
        {
            excision.Survey();
            lock (context.Gate)
            {
                (int Level, TableInfo Table)[] local = [.. excision.Intersecting(catalog.Current)];
                if (!local.All(one => excision.IsSurveyed(one.Table)))
                    continue;
                DrainIfRepeated(local, excision);
                Plan plan = PlanFor(image, local, excision);
                FileNumber[] tables = [.. plan.Removed.Concat(plan.Added).Select(one => one.Table.Number)];
                int[] levels = [.. plan.Added.Select(one => one.Level).Distinct()];

                // A running compaction would put the old entries back, or a table across the place of the new ones.
                bool mustWait = tables.Any(background.Busy.Contains) || levels.Any(level => IsBeingSpanned(level, image.Range));
                if (!mustWait)
                {
                    background.Reserve(claim, tables, levels);
                    return plan;
                }

                background.WaitImpatiently();
            }
        }
    }

    /// <summary>
    /// A large table of level 0 that an earlier replacement has copied probably has keys of many more ranges. In level 1, it is
    /// cut once for all of them.
    /// </summary>
    private void DrainIfRepeated((int Level, TableInfo Table)[] local, RangeExcision excision)
    {
        foreach ((int level, TableInfo table) in local)
        {
            bool isRepeated = level == 0 && table.IsRemainder && excision.IsLarge(table) && excision.Holds(table);
            if (isRepeated)
                background.DrainLevel0(table.LargestSequence);
        }
    }

    private Plan PlanFor(ImportedTables image, (int Level, TableInfo Table)[] local, RangeExcision excision)
    {
        Dictionary<int, int> levels = ImageLevels.Choose(image.Tables, IsFree);
        return new Plan(
            Removed: [.. local.Where(one => excision.Holds(one.Table) || levels.ContainsValue(one.Level))],
            Added: [.. image.Tables.Select(one => (levels[one.Level], one.Table))]);

        bool IsFree(int level, long bytes)
        {
            TableInfo[] there = [.. local.Where(one => one.Level == level).Select(one => one.Table)];
            long freed = there.Where(image.Range.Contains).Sum(table => table.FileSize);
            return there.All(excision.Holds) && !IsBeingSpanned(level, image.Range)
                && !ImageLevels.WouldOverflow(catalog.Current, context.Options, level, bytes - freed);
        }
    }

    private bool IsBeingSpanned(int level, UserKeyRange range) =>
        background.Begun.Any(running => running.OutputLevel == level && running.MaySpan(range, context.Options.Boundaries));

    private ManifestEdit WriteRemainders(Plan plan, RangeExcision excision)
    {
        long bytes = plan.Removed.Sum(one => excision.MaxRemainderBytes(one.Table));
        if (bytes > 0 && !background.HasRoomFor(bytes))
            throw new DiskFullException("replace", context.Directory, 28, "no space to copy the tables that overlap the range");
        space.Claim(bytes);
        try
        {
            var edit = new ManifestEdit();
            foreach ((int level, TableInfo table) in plan.Removed)
            {
                edit.Removed.Add((level, table.Number));
                edit.Added.AddRange(excision.WriteRemainder(level, table).Select(copy => (level, copy)));
            }

            edit.Added.AddRange(plan.Added);
            return edit;
        }
        finally
        {
            space.Release(bytes);
        }
    }

    private void Install(ManifestEdit edit, ImportedTables image, RangeExcision excision)
    {
        if (NewestMemtableIn(excision) is not null)
            throw new InvalidOperationException("The range was written during its replacement. Nothing was replaced.");
        SequenceNumber notice = commits.Skip(image.LargestSequence);
        bool hasPassedImage = commits.Synced >= image.LargestSequence;
        context.Health.Check(hasPassedImage, "The synced log has passed the imported sequence numbers.");
        image.NameAsTables();
        ImageTable[] tables = [.. image.Tables.Select(one => new ImageTable(one.Level, one.Table.Number, one.Table.FileSize))];
        FileNumber? removed = edit.Removed is [var (_, first), ..] ? first : null;
        context.Retention.Replace(new ImageContents(image.Range, tables), notice, removed, () => Edit(edit, image, excision));
    }

    private void Edit(ManifestEdit edit, ImportedTables image, RangeExcision excision)
    {
        // Any thread may publish a view as soon as the edit is installed.
        ReplacedRanges later = _replaced.Append(image.Range);
        try
        {
            catalog.Install(edit);
        }
        catch (DiskFullException)
        {
            _replaced.Revoke();
            throw;
        }
        catch
        {
            // The edit may have taken effect. If it has not, the next start deletes the files.
            Disown(image, excision);
            throw;
        }

        Disown(image, excision);
        lock (context.Gate)
            views.Publish();
        _replaced = later;
    }

    private static void Disown(ImportedTables image, RangeExcision excision)
    {
        image.Disown();
        excision.Disown();
    }

    /// <summary>The store's tables that are dropped or copied, and the imported ones, each with its level in the store.</summary>
    private sealed record Plan((int Level, TableInfo Table)[] Removed, (int Level, TableInfo Table)[] Added);
}
