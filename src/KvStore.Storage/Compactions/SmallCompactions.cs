using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Chooses a compaction that fits on the disk when the choice of the <see cref="CompactionPicker"/> does not. Pure.
/// </summary>
internal static class SmallCompactions
{
    /// <summary>Returns a compaction of a level above its target that writes at most <paramref name="room"/> bytes.</summary>
    internal static Compaction? Pick(TableSet tables, EngineOptions options, IReadOnlySet<FileNumber> busy, long room) =>
        Enumerable.Range(0, TableSet.LevelCount - 1)
            .Where(level => CompactionPicker.Score(tables, options, level) >= 1)
            .SelectMany(level => level == 0 ? OfLevel0(tables, busy) : OfLevel(tables, level))
            .Select(compaction => compaction.Respecting(options.Boundaries))
            .FirstOrDefault(compaction => compaction.MaxOutputBytes <= Math.Max(0, room)
                && !compaction.All.Any(table => busy.Contains(table.Number)));

    /// <summary>
    /// Moves ever fewer of the oldest tables down. Failing that, merges the newest ones, because their number throttles writes.
    /// </summary>
    private static IEnumerable<Compaction> OfLevel0(TableSet tables, IReadOnlySet<FileNumber> busy)
    {
        TableInfo[] newestFirst = tables.Levels[0];
        if (newestFirst.Any(table => busy.Contains(table.Number)))
            yield break;
        for (int count = newestFirst.Length; count > 0; count--)
            yield return CompactionPicker.Build(tables, 0, 1, newestFirst[^count..]);
        for (int count = newestFirst.Length; count > 1; count--)
            yield return CompactionPicker.Build(tables, 0, 0, CompactionPicker.WithoutLargeOldest(newestFirst[..count]));
    }

    private static IEnumerable<Compaction> OfLevel(TableSet tables, int level) =>
        tables.Levels[level].Select(table => CompactionPicker.Build(tables, level, level + 1, [table]));
}
