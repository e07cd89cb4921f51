using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Images;

/// <summary>
/// Finds what a store has in a key range, and copies tables without it. Owned by one replacement. Not thread-safe.
/// <para>Invariant: a copy keeps every version of the other keys, so snapshots still read them.</para>
/// <para>Asserting it would read the copy again. <c>ReplaceSpec</c> checks it.</para>
/// </summary>
internal sealed class RangeExcision(StoreContext context, TableCatalog catalog, UserKeyRange range)
{
    private readonly Dictionary<FileNumber, bool> _holds = [];
    private readonly List<FileNumber> _written = [];

    /// <summary>Whether a table is too large to be copied again for each of many ranges.</summary>
    internal bool IsLarge(TableInfo table) => table.RawBytes > context.Options.MemtableBytes / 64;

    /// <summary>Whether a memtable, which the caller holds, has an entry or a range tombstone in the range.</summary>
    internal bool IsIn(MemTable memtable)
    {
        using InternalIterator entries = memtable.NewIterator();
        return range.Inside(memtable.RangeList()).Any() || HasEntry(entries);
    }

    /// <summary>Reads from the disk which of the current tables have something in the range.</summary>
    internal void Survey()
    {
        TableSet tables = catalog.PinCurrent();
        try
        {
            foreach ((_, TableInfo table) in Intersecting(tables).Where(one => !IsSurveyed(one.Table)))
                _holds[table.Number] = range.Contains(table) || IsIn(table);
        }
        finally
        {
            catalog.Unpin(tables);
        }
    }

    internal IEnumerable<(int Level, TableInfo Table)> Intersecting(TableSet tables) =>
        Enumerable.Range(0, tables.Depth).SelectMany(level => tables.Intersecting(level, range).Select(table => (level, table)));

    internal bool IsSurveyed(TableInfo table) => _holds.ContainsKey(table.Number);

    /// <summary>False for a surveyed table that only spans the range.</summary>
    internal bool Holds(TableInfo table) => _holds[table.Number];

    internal long MaxRemainderBytes(TableInfo table) => range.Contains(table) ? 0 : table.FileSize;

    /// <summary>Writes what a table has outside the range, for the same level. Below level 0, no copy spans the range.</summary>
    internal IReadOnlyList<TableInfo> WriteRemainder(int level, TableInfo table)
    {
        if (range.Contains(table))
            return [];
        List<RangeTombstone> tombstones =
        [
            .. range.Outside(context.RangeTombstonesOf(table))
                .OrderBy(tombstone => tombstone.Begin, ByteOrder.Instance).ThenByDescending(tombstone => tombstone.Sequence),
        ];
        using var writing = new TableWriting(context, catalog, level, tombstones, long.MaxValue, CutsOf(level, table));
        using var entries = new LevelIterator(context.TableCache, [table], fillCache: false, sequential: true);
        entries.SeekToFirst();
        Copy(entries, writing, until: range.Begin);
        entries.Seek(InternalKey.ToArray(range.End, SequenceNumber.Max, ValueKind.Lookup));
        Copy(entries, writing, until: null);
        IReadOnlyList<TableInfo> remainder = writing.Finish();
        foreach (TableInfo copy in remainder)
        {
            copy.IsRemainder = true;
            _written.Add(copy.Number);
        }

        return remainder;
    }

    /// <summary>Leaves the copies to the store, whose manifest lists them, or may do so.</summary>
    internal void Disown() => _written.Clear();

    internal void DeleteWritten()
    {
        foreach (FileNumber table in _written)
            context.DeleteUnlisted(FileNames.Table(table));
        _written.Clear();
    }

    /// <summary>
    /// More tables in level 0 would throttle writes. A large table of level 1 is cut like a deep one, so that the replacements of
    /// its other ranges find whole tables.
    /// </summary>
    private KeyBoundaries CutsOf(int level, TableInfo table)
    {
        if (level == 0)
            return KeyBoundaries.None;
        KeyBoundaries usual = IsLarge(table) ? context.Options.Boundaries : context.Options.Boundaries.In(level);
        return usual.Divide(range) ? usual : usual.With(range.Begin);
    }

    private void Copy(LevelIterator entries, TableWriting writing, byte[]? until)
    {
        for (; entries.Valid; entries.Next())
        {
            ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));
            if (until is not null && InternalKey.UserKey(entries.Key).SequenceCompareTo(until) >= 0)
                return;
            writing.Add(entries.Key, entries.Value);
        }
    }

    private bool IsIn(TableInfo table)
    {
        using var entries = new LevelIterator(context.TableCache, [table], fillCache: false);
        return range.Inside(context.RangeTombstonesOf(table)).Any() || HasEntry(entries);
    }

    private bool HasEntry(InternalIterator entries)
    {
        entries.Seek(range.SeekKey);
        return entries.Valid && range.Contains(InternalKey.UserKey(entries.Key));
    }
}
