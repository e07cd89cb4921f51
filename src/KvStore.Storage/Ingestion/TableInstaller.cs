using System.Text;
using KvStore.Storage.Commits;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Ingestion;

/// <summary>
/// Adds the table of a <see cref="TableIngestion"/> to the tree. The store has none of its keys, so it may go to any level in
/// which it overlaps no other table. Thread-safe.
/// <para>Invariants:
/// 1. No compaction starts between the check of the range and the manifest edit, so a concurrent write stays above the table.
/// 2. The notice is synced before the edit. That also makes the table's sequence number durable, so it is never reused.</para>
/// </summary>
internal sealed class TableInstaller(
    StoreContext context, TableCatalog catalog, StoreViews views, CommitQueue commits, BackgroundWork background)
{
    private readonly Lock _installing = new();

    internal bool HasRoom => background.HasRoomFor(context.Options.MemtableBytes);

    internal TableIngestion Begin(bool isSmall)
    {
        // While the store fits into level 1, the next compaction out of level 0 rewrites the table.
        bool isShortLived = isSmall || catalog.Current.All.Sum(table => table.FileSize) < context.Options.LevelBaseBytes;
        return new(context, this, new TableWriting(context, catalog, isShortLived ? 0 : 1, [], long.MaxValue), commits.Visible);
    }

    /// <summary>Whether an inclusive range has no entry, and no range tombstone that is newer than a sequence number.</summary>
    internal bool IsVacant(byte[] first, byte[] last, SequenceNumber sequence)
    {
        ReadView view = views.Take();
        try
        {
            using InternalIterator entries = ViewIterators.Entries(context, view, fillCache: false);
            entries.Seek(InternalKey.ToArray(first, SequenceNumber.Max, ValueKind.Lookup));
            return (!entries.Valid || InternalKey.UserKey(entries.Key).SequenceCompareTo(last) > 0)
                && !ViewIterators.Ranges(context, view).Fragments.Any(range => range.Sequences[0] > sequence
                    && ByteOrder.Instance.Compare(range.Begin, last) <= 0 && ByteOrder.Instance.Compare(range.End, first) > 0);
        }
        finally
        {
            view.Release();
        }
    }

    internal bool TryInstall(TableInfo table, byte[] noticeKey, WriteBatch before)
    {
        Limits.Check(context.Options, before.Put(noticeKey, Encoding.ASCII.GetBytes(FileNames.Table(table.Number))));
        bool isInstalled;
        lock (_installing)
        {
            WriteResult notice = commits.Write(before, new WriteOptions { Durability = Durability.Group });
            if (!notice.IsDone)
                return false;
            context.Health.Check(commits.Synced >= notice.Sequence, "The notice of a table is synced before its edit.");
            isInstalled = background.TryWithoutNewCompactions(
                running => context.Retention.TryInstall(table, notice.Sequence, () => TryAdd(table, running)));
        }

        commits.Write(ValueKind.Delete, noticeKey, default, default);
        return isInstalled;
    }

    /// <summary>Runs an action while the table of every notice in the log has been either added or refused.</summary>
    internal T BetweenTables<T>(Func<T> action)
    {
        lock (_installing)
            return action();
    }

    /// <inheritdoc cref="BetweenTables{T}"/>
    internal void BetweenTables(Action action)
    {
        lock (_installing)
            action();
    }

    private bool TryAdd(TableInfo table, Compaction[] running)
    {
        byte[] first = InternalKey.UserKey(table.Smallest).ToArray(), last = InternalKey.UserKey(table.Largest).ToArray();
        try
        {
            if (!IsVacant(first, last, table.LargestSequence) || LevelFor(first, last, running) is not { } level)
                return false;
            catalog.Install(new ManifestEdit { Added = { (level, table) } });
            return true;
        }
        catch (Exception e) when (e is DiskFullException or CorruptionException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns the first level with a gap for the range, at most one below those that the store's size calls for. In a deeper
    /// one, overwritten entries would keep their space for too long.
    /// </summary>
    private int? LevelFor(byte[] first, byte[] last, Compaction[] running)
    {
        TableSet tables = catalog.Current;
        long bytes = tables.All.Sum(table => table.FileSize);
        for (int level = 1; level < TableSet.LevelCount; level++)
        {
            if (!tables.Overlapping(level, first, last).Any() && !running.Any(one => one.OutputLevel == level && Spans(one)))
                return level;
            if (level > 1 && bytes <= context.Options.LevelBaseBytes * Math.Pow(context.Options.LevelMultiplier, level - 2))
                break;
        }

        return null;

        // An output table may cover the gaps between the inputs.
        bool Spans(Compaction compaction) => compaction.All.Any(input => TableSet.Overlaps(input, first, null))
            && compaction.All.Any(input => TableSet.Overlaps(input, null, last));
    }
}
