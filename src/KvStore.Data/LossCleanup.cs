using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>Finds the records of a replica that depend on dropped ones. The replica must have no write in flight.</summary>
internal static class LossCleanup
{
    /// <summary>
    /// Deletes the hash tree, the counts, the name and leaf indexes and the mark of the due index, so that they are built again.
    /// A listing trusts the entries of the name index, so none may outlive its key.
    /// </summary>
    public static void DeleteDerived(WriteBatch batch, PartitionId partition)
    {
        batch.Delete(DataKeys.Tree(partition));
        batch.Delete(DataKeys.StateCounts(partition));
        batch.Delete(DataKeys.DueIndexMark(partition));
        batch.Delete(DataKeys.NameIndexMark(partition));
        batch.DeleteRange(DataKeys.Names(partition), DataKeys.NameIndexMark(partition));
        (byte[], byte[])[] ranges = [SavedTree.RangeOf(partition), LeafIndex.Of(partition), DataKeys.TotalsOf(partition)];
        foreach (var (begin, end) in ranges) batch.DeleteRange(begin, end);
    }

    /// <summary>Deletes the pages of the objects that have lost their record.</summary>
    public static void DeleteOrphanedPages(WriteBatch batch, LsmStore store, PartitionId partition)
    {
        using var pages = store.NewIterator(new IterateOptions { Prefix = DataKeys.Pages(partition), FillCache = false });
        pages.SeekToFirst();
        while (pages.Valid && DataKeys.TryReadPage(pages.Key, out var name))
        {
            var isClaim = pages.Key.SequenceEqual(DataKeys.Page(partition, name, PageClaims.Page));
            var owner = isClaim && Key.TryCreate(pages.Value.ToArray(), out var claimant, out _) ? claimant : name.Key;
            if (!MayUse(store, partition, name with { Key = owner }, name.Key)) DeletePages(batch, partition, name);
            pages.Seek(DataKeys.Page(partition, name, long.MaxValue));
        }
    }

    /// <summary>
    /// Deletes the due entries of the keys that have lost their record. A fallback gets no such key back, and runs no reap pass
    /// that would correct its index.
    /// </summary>
    public static void DeleteOrphanedEntries(WriteBatch batch, LsmStore store, PartitionId partition, LostRange lost)
    {
        using var entries = store.NewIterator(new IterateOptions { Prefix = DataKeys.DueIndex(partition), FillCache = false });
        for (entries.SeekToFirst(); entries.Valid; entries.Next())
        {
            if (!DataKeys.TryReadDue(entries.Key, out var due) || !lost.Reaches(partition, due.Key)) continue;
            if (!store.Contains(DataKeys.State(partition, due.Key))) batch.Delete(entries.Key);
        }
    }

    /// <summary>Deletes the objects that have lost a page. No exchange would repair them, because their records match.</summary>
    public static void DeleteBrokenObjects(WriteBatch batch, DataSet data, PartitionId partition, LostRange lost)
    {
        if (!lost.ReachesPages(partition)) return;
        var pages = new StoredPages(data.Store, data.Identity.Node, partition);
        using var states = data.Store.NewIterator(new IterateOptions { Prefix = DataKeys.States(partition), FillCache = false });
        for (states.SeekToFirst(); states.Valid; states.Next())
        {
            if (!SiblingSetCodec.TryRead(states.Value.ToArray(), out var set) || !set.Cells.IsLarge
                || !DataKeys.TryReadState(states.Key, out _, out var key))
                continue;
            var name = key with { Key = set.Cells.Layout!.NameAt(key.Key) };
            if (!lost.ReachesPages(partition, name)) continue;

            // Without its claim, the pages of a renamed object would be overwritten by the next object at its former key.
            var lacksClaim = set.Cells.Layout.Name is not null && !PageClaims.IsClaimed(pages, name);
            if (!lacksClaim && HasAllPages(set.Cells.On(pages, key))) continue;
            batch.Delete(states.Key);
            DeletePages(batch, partition, name);
        }
    }

    public static void DeletePages(WriteBatch batch, PartitionId partition, BucketKey name) =>
        batch.DeleteRange(DataKeys.Page(partition, name, 0), DataKeys.Page(partition, name, long.MaxValue));

    /// <summary>Whether a key's record references the pages under a name, or cannot be decoded.</summary>
    private static bool MayUse(LsmStore store, PartitionId partition, BucketKey key, Key name) =>
        store.Get(DataKeys.State(partition, key)) is { } record
        && (!SiblingSetCodec.TryRead(record, out var state) || state.Cells.Layout?.NameAt(key.Key) == name);

    private static bool HasAllPages(CellMap cells)
    {
        try
        {
            for (var tree = 0; tree < CellMap.Trees; tree++)
                _ = new CellTree(cells.RootAt(tree), cells.Pages).From(0).LongCount();
            return true;
        }
        catch (CellsException)
        {
            return false;
        }
    }
}
