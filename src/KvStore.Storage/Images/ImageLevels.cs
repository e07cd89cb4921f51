using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Images;

/// <summary>
/// Chooses the levels for the tables of an image. Only their order matters to reads, so a level of the source moves down, with
/// those below it, if its place here is taken. Pure.
/// </summary>
internal static class ImageLevels
{
    /// <summary>Maps each level of the image to a level of the store, in the same order.</summary>
    /// <param name="image">The tables, with their levels in the source.</param>
    /// <param name="isFree">Whether a level can take so many bytes without a rewrite or a wait.</param>
    internal static Dictionary<int, int> Choose(IEnumerable<(int Level, TableInfo Table)> image, Func<int, long, bool> isFree)
    {
        IGrouping<int, long>[] runs = [.. image.GroupBy(one => one.Level, one => one.Table.FileSize).OrderBy(run => run.Key)];
        var chosen = new Dictionary<int, int>();
        int above = 0;
        foreach (IGrouping<int, long> run in runs)
        {
            // Each deeper run needs a level of its own.
            int last = TableSet.LevelCount - (runs.Length - chosen.Count);
            int first = Math.Max(run.Key, above + 1);
            above = Enumerable.Range(first, last - first + 1).FirstOrDefault(level => isFree(level, run.Sum()), first);
            chosen[run.Key] = above;
        }

        return chosen;
    }

    /// <summary>Whether more bytes in a level would soon be merged down, which would rewrite the deeper tables.</summary>
    internal static bool WouldOverflow(TableSet tables, EngineOptions options, int level, long bytes)
    {
        bool isAboutToGrow = level == 1 && CompactionPicker.Score(tables, options, 0) >= 1;
        bool isLast = level == TableSet.LevelCount - 1;
        return isAboutToGrow || (!isLast && tables.BytesOf(level) + bytes >= CompactionPicker.TargetBytesOf(options, level));
    }
}
