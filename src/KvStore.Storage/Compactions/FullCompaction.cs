using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// A compaction of everything that a store held at one moment, down to the deepest level. It proceeds from the top, in steps of
/// the size of other compactions, which can run in between. Later writes do not prolong it.
/// </summary>
/// <param name="Through">The newest write that it includes.</param>
/// <param name="FirstNew">Tables from this number on were written after its start.</param>
/// <param name="Depth">The depth of the tree at its start.</param>
internal sealed record FullCompaction(SequenceNumber Through, FileNumber FirstNew, int Depth)
{
    /// <summary>The inclusive bounds of the keys to compact; null is open.</summary>
    internal (byte[]? Begin, byte[]? End) Range { get; init; }

    /// <summary>Returns the next step, or null when all have been done.</summary>
    internal Compaction? Next(TableSet tables)
    {
        int bottom = BottomOf(tables);
        for (int level = 0; level <= bottom; level++)
        {
            if (Due(tables, level).FirstOrDefault() is not { } due)
                continue;
            TableInfo[] inputs = level == 0 ? CompactionPicker.OldestOfLevel0(tables) : [due];
            Compaction step = CompactionPicker.Build(tables, level, Math.Min(level + 1, bottom), inputs);
            // A moved table would keep its tombstones and its compression.
            return step with { Kind = CompactionKind.Merge };
        }

        return null;
    }

    /// <summary>Returns a purge of each table that has data from before the start, deepest level first.</summary>
    internal IEnumerable<Compaction> Purges(TableSet tables) =>
        from level in Enumerable.Range(0, tables.Depth).Reverse()
        from table in tables.Overlapping(level, Range.Begin, Range.End)
        where table.SmallestSequence <= Through
        select new Compaction(CompactionKind.Purge, level, level, [table], []);

    internal long RemainingBytes(TableSet tables) =>
        Enumerable.Range(0, BottomOf(tables) + 1).SelectMany(level => Due(tables, level)).Sum(table => table.FileSize);

    // The deepest level can become empty midway, while the levels above it still hold tombstones.
    private int BottomOf(TableSet tables) => Math.Max(2, Math.Max(Depth, tables.Depth)) - 1;

    private IEnumerable<TableInfo> Due(TableSet tables, int level) => tables.Overlapping(level, Range.Begin, Range.End)
        .Where(table => level < BottomOf(tables) ? table.SmallestSequence <= Through : table.Number.Value < FirstNew.Value);
}
