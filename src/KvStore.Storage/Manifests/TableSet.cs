using KvStore.Storage.Format;

namespace KvStore.Storage.Manifests;

/// <summary>
/// The tables of a store at one point in time, by level (LevelDB's "Version"). Immutable: a flush or compaction creates the next
/// set, while readers keep using theirs.
/// <para>Invariants:
/// 1. Level 0 is ordered newest first, and its key ranges may overlap.
/// 2. Every other level is ordered by key, and no two of its tables share a user key.
/// 3. For any user key, an upper level holds newer entries than a lower one.</para>
/// <para><see cref="TableLevel.With"/> checks the order and the bounds of the tables. Asserting 3 would read all entries, so
/// <c>ModelSpec</c> checks it.</para>
/// </summary>
internal sealed class TableSet
{
    internal const int LevelCount = 7;
    internal static readonly TableSet Empty =
        new([.. Enumerable.Range(0, LevelCount).Select(level => new TableLevel(level, []))]);

    private readonly TableLevel[] _levels;

    private TableSet(TableLevel[] levels)
    {
        _levels = levels;
        Levels = [.. levels.Select(level => level.Tables)];
        HasRangeTombstones = levels.Any(level => level.HasRangeTombstones);
        for (int i = 0; i < LevelCount; i++)
        {
            if (Levels[i].Length > 0)
                Depth = i + 1;
        }
    }

    internal TableInfo[][] Levels { get; }

    internal bool HasRangeTombstones { get; }

    /// <summary>The number of levels up to the deepest one that has tables.</summary>
    internal int Depth { get; }

    internal IEnumerable<TableInfo> All => Levels.SelectMany(level => level);

    /// <summary>The size of the files for each uncompressed byte, but at most 1.</summary>
    internal double CompressedShare
    {
        get
        {
            long rawBytes = _levels.Sum(level => level.RawBytes);
            return rawBytes == 0 ? 1 : Math.Min(1, (double)_levels.Sum(level => level.Bytes) / rawBytes);
        }
    }

    internal long BytesOf(int level) => _levels[level].Bytes;

    /// <summary>Returns the set that results from an edit.</summary>
    /// <exception cref="InvalidDataException">The edit removes a table that is not in the set, or breaks an
    /// invariant.</exception>
    internal TableSet With(ManifestEdit edit) => new([.. _levels.Select(level => level.With(edit))]);

    /// <summary>Returns the tables of a level that overlap an inclusive key range; a null bound is open.</summary>
    internal IEnumerable<TableInfo> Overlapping(int level, byte[]? begin, byte[]? end)
    {
        TableInfo[] run = Levels[level];
        if (level == 0)
            return run.Where(table => Overlaps(table, begin, end));
        int low = 0, high = run.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = Overlaps(run[middle], begin, null) ? (low, middle) : (middle + 1, high);
        }

        return run.Skip(low).TakeWhile(table => Overlaps(table, null, end));
    }

    /// <summary>Returns the tables of a level whose bounds reach into a range.</summary>
    internal IEnumerable<TableInfo> Intersecting(int level, UserKeyRange range) =>
        Overlapping(level, range.Begin, range.End).Where(range.Intersects);

    internal static bool Overlaps(TableInfo table, byte[]? begin, byte[]? end) =>
        (begin is null || InternalKey.UserKey(table.Largest).SequenceCompareTo(begin) >= 0)
        && (end is null || InternalKey.UserKey(table.Smallest).SequenceCompareTo(end) <= 0);

    /// <summary>Returns the one table of a level other than 0 that may hold the key, or null.</summary>
    /// <param name="lookupKey">An internal key of kind <see cref="ValueKind.Lookup"/>.</param>
    internal static TableInfo? Find(TableInfo[] level, ReadOnlySpan<byte> lookupKey)
    {
        int low = 0, high = level.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (InternalKey.Compare(level[middle].Largest, lookupKey) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low < level.Length
            && InternalKey.UserKey(level[low].Smallest).SequenceCompareTo(InternalKey.UserKey(lookupKey)) <= 0
                ? level[low] : null;
    }
}
