using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Compactions;

/// <summary>Finds the tables that range tombstones delete entirely, so that a manifest edit can drop them. Pure.</summary>
internal static class CoveredTables
{
    /// <summary>Returns a drop for each level that has such tables, unless they are busy or a snapshot needs them.</summary>
    internal static Compaction[] Pick(
        TableSet tables,
        IReadOnlyCollection<RangeTombstone> tombstones,
        IReadOnlySet<FileNumber> busy,
        SequenceNumber[] snapshots)
    {
        IReadOnlyList<RangeTombstoneSet.Fragment> fragments = RangeTombstoneSet.Of(tombstones).Fragments;
        var found = new List<Compaction>();
        for (int level = 0; level < tables.Depth; level++)
        {
            var covered = new List<TableInfo>();
            for (int first = 0; first < fragments.Count; first++)
            {
                var range = new UserKeyRange(fragments[first].Begin, fragments[first].End);
                covered.AddRange(tables.Intersecting(level, range).Where(table => !busy.Contains(table.Number)
                    && range.Contains(InternalKey.UserKey(table.Smallest))
                    && Cover(fragments, first, table, snapshots)));
            }

            if (covered.Count > 0)
                found.Add(new Compaction(CompactionKind.Drop, level, level, [.. covered], []));
        }

        return [.. found];
    }

    /// <summary>Whether adjacent fragments, from the one in which a table begins, delete all of it for every reader.</summary>
    private static bool Cover(
        IReadOnlyList<RangeTombstoneSet.Fragment> fragments, int first, TableInfo table, SequenceNumber[] snapshots)
    {
        for (int i = first; i < fragments.Count; i++)
        {
            bool leavesGap = i > first && !ByteOrder.Instance.Equals(fragments[i - 1].End, fragments[i].Begin);
            if (leavesGap || !fragments[i].Sequences.Any(tombstone => Deletes(tombstone, table, snapshots)))
                return false;
            if (UserKeyRange.EndsBefore(table, fragments[i].End))
                return true;
        }

        return false;
    }

    private static bool Deletes(SequenceNumber tombstone, TableInfo table, SequenceNumber[] snapshots) =>
        table.LargestSequence < tombstone
        && !snapshots.Any(snapshot => snapshot >= table.SmallestSequence && snapshot < tombstone);
}
