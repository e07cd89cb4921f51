using System.Runtime.CompilerServices;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;
using KvStore.Storage.Tables;

namespace KvStore.Storage;

/// <summary>
/// Finds the newest visible entry of a key. It searches the memtables and then level 0, newest first, then one table in each
/// deeper level, and stops at the first source that has a put or a delete of the key. Range tombstones found on the way hide
/// older entries. Allocates nothing for keys of up to 256 bytes, unless they are patched.
/// </summary>
internal static class PointReader
{
    private const int OnStack = 256;

    /// <param name="cache">Opens the tables.</param>
    /// <param name="view">The memtables and tables to search.</param>
    /// <param name="key">The user key.</param>
    /// <param name="snapshot">The newest write that the read may see.</param>
    /// <param name="cachedOnly">Whether to return <see cref="LookupState.NotCached"/> instead of reading from disk.</param>
    /// <param name="sink">Receives the value, if there is one.</param>
    /// <param name="coveredBelow">Entries with a lower sequence number count as deleted.</param>
    [SkipLocalsInit]
    internal static LookupState Get<TSink>(
        TableCache cache, ReadView view, ReadOnlySpan<byte> key, SequenceNumber snapshot, bool cachedOnly, ref TSink sink,
        SequenceNumber coveredBelow = default)
        where TSink : struct, IValueSink, allows ref struct
    {
        Span<byte> lookup = key.Length <= OnStack
            ? stackalloc byte[OnStack + InternalKey.TrailerSize]
            : new byte[key.Length + InternalKey.TrailerSize];
        lookup = lookup[..InternalKey.Write(lookup, key, snapshot, ValueKind.Lookup)];
        var query = new Query
        {
            Ranges = view.MayHaveRangeTombstones,
            Snapshot = snapshot,
            CachedOnly = cachedOnly,
            Covered = coveredBelow,
        };

        LookupState state = GetFrom(view.Active, lookup, ref query, ref sink);
        if (state != LookupState.Absent)
            return state;
        foreach (MemTable memtable in view.Immutables)
        {
            state = GetFrom(memtable, lookup, ref query, ref sink);
            if (state != LookupState.Absent)
                return state;
        }

        return GetFromTables(cache, view.Tables, lookup, ref query, ref sink);
    }

    /// <summary>Starts to read the block of the newest table that may have the key.</summary>
    internal static void Prefetch(TableCache cache, TableSet tables, ReadOnlySpan<byte> key)
    {
        byte[] lookup = InternalKey.ToArray(key, SequenceNumber.Max, ValueKind.Lookup);
        foreach (TableInfo table in tables.Levels[0])
        {
            if (Spans(table, key) && Prefetch(cache, table, lookup))
                return;
        }

        for (int level = 1; level < tables.Depth; level++)
        {
            if (TableSet.Find(tables.Levels[level], lookup) is { } table && Prefetch(cache, table, lookup))
                return;
        }
    }

    /// <summary>Whether no read at or after <paramref name="horizon"/> returns the entry with this internal key.</summary>
    internal static bool IsObsolete(TableCache cache, ReadView view, ReadOnlySpan<byte> internalKey, SequenceNumber horizon)
    {
        var sequence = new SequenceNumber(InternalKey.Trailer(internalKey) >> 8);
        if (sequence > horizon)
            return false;
        ReadOnlySpan<byte> key = InternalKey.UserKey(internalKey);
        var sink = default(NoSink);
        // The second lookup finds only a newer value.
        return Get(cache, view, key, horizon, cachedOnly: false, ref sink) != LookupState.Found
            || Get(cache, view, key, horizon, cachedOnly: false, ref sink, new SequenceNumber(sequence.Value + 1))
                == LookupState.Found;
    }

    private static bool Prefetch(TableCache cache, TableInfo table, byte[] lookup)
    {
        using TableLease lease = cache.Acquire(table);
        return lease.Reader.Prefetch(lookup);
    }

    private static bool Spans(TableInfo table, ReadOnlySpan<byte> userKey) =>
        InternalKey.UserKey(table.Smallest).SequenceCompareTo(userKey) <= 0
        && InternalKey.UserKey(table.Largest).SequenceCompareTo(userKey) >= 0;

    private static LookupState GetFrom<TSink>(
        MemTable memtable, scoped ReadOnlySpan<byte> lookup, ref Query query, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        if (query.Ranges && memtable.RangeCount > 0)
            query.CoverBy(memtable.RangeTombstones(), lookup);
        return memtable.Get(lookup, query.Covered, ref sink, ref query.Patch);
    }

    private static LookupState GetFromTables<TSink>(
        TableCache cache, TableSet tables, scoped ReadOnlySpan<byte> lookup, ref Query query, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        ReadOnlySpan<byte> userKey = InternalKey.UserKey(lookup);
        LookupState state;
        foreach (TableInfo table in tables.Levels[0])
        {
            if (!Spans(table, userKey))
                continue;
            state = GetFrom(cache, table, lookup, ref query, ref sink);
            if (state != LookupState.Absent)
                return state;
        }

        for (int level = 1; level < tables.Depth; level++)
        {
            if (TableSet.Find(tables.Levels[level], lookup) is not { } table)
                continue;
            state = GetFrom(cache, table, lookup, ref query, ref sink);
            if (state != LookupState.Absent)
                return state;
        }

        return LookupState.Absent;
    }

    private static LookupState GetFrom<TSink>(
        TableCache cache, TableInfo table, scoped ReadOnlySpan<byte> lookup, ref Query query, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        TableLease lease;
        if (!query.CachedOnly)
            lease = cache.Acquire(table);
        else if (!cache.TryAcquireOpen(table, out lease))
            return LookupState.NotCached;
        using (lease)
        {
            if (query.Ranges && table.RangeTombstones > 0)
                query.CoverBy(table.RangeSet ??= RangeTombstoneSet.Of(lease.Reader.RangeTombstones), lookup);
            return lease.Reader.Get(lookup, query.Covered, ref sink, ref query.Patch, query.CachedOnly);
        }
    }

    /// <summary>The state of one read as it moves from newer sources to older ones.</summary>
    private struct Query
    {
        internal bool Ranges;
        internal SequenceNumber Snapshot;
        internal bool CachedOnly;

        /// <summary>The newest range tombstone over the key so far: entries older than it are deleted.</summary>
        internal SequenceNumber Covered;

        /// <summary>The newest patch of the key so far, which the first older put completes.</summary>
        internal byte[]? Patch;

        internal void CoverBy(RangeTombstoneSet ranges, ReadOnlySpan<byte> lookup)
        {
            SequenceNumber covering = ranges.Covering(InternalKey.UserKey(lookup), Snapshot);
            if (covering > Covered)
                Covered = covering;
        }
    }
}
