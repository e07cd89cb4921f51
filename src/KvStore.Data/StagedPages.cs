using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// Finds the pages that interrupted fetches left behind. A fetch marks the object whose pages it stages, and removes the mark in
/// its final batch. After a crash, the marks therefore locate the pages that no record refers to.
/// </summary>
internal static class StagedPages
{
    /// <summary>Returns the key ranges to delete, with exclusive ends. The partition must have no fetch in flight.</summary>
    public static List<(byte[] Begin, byte[] End)> LeftIn(LsmStore store, PartitionId partition)
    {
        var left = new List<(byte[], byte[])>();
        try
        {
            using var marks = store.NewIterator(new IterateOptions { Prefix = DataKeys.StagingMarks(partition) });
            for (marks.SeekToFirst(); marks.Valid; marks.Next())
            {
                var state = SiblingSet.Empty;
                if (!DataKeys.TryReadStagingMark(marks.Key, out var name)) continue;
                if (store.Get(DataKeys.State(partition, name)) is { } record && !SiblingSetCodec.TryRead(record, out state))
                    continue;

                // The mark holds the name of the pages, unless that is the key.
                var under = Key.TryCreate(marks.Value.ToArray(), out var other, out _) ? name with { Key = other } : name;
                var layout = state.Cells.Layout?.NameAt(name.Key) == under.Key ? state.Cells.Layout : null;

                // A full disk has kept the mark from being removed, and the object has been renamed since.
                var isOfOtherKey = layout is null && store.Contains(DataKeys.Page(partition, under, PageClaims.Page));
                var first = DataKeys.Page(partition, under, layout?.Next ?? PageLayout.First);
                if (!isOfOtherKey) left.Add((first, DataKeys.Page(partition, under, long.MaxValue)));
                left.Add((marks.Key.ToArray(), [.. marks.Key, 0]));
            }
        }
        catch (StorageException)
        {
            // The pages only waste space, and their marks remain for the next attempt.
        }
        return left;
    }
}
