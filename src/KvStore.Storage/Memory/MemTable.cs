using System.Runtime.CompilerServices;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Memory;

/// <summary>
/// The newest entries, sorted in memory; each is also in the commit log. Writers hold the store's gate, except in
/// <see cref="AddReserved"/>; readers take no lock. Reference-counted: the memory returns to the pool on the last release.
/// <para>While any operations are reserved, writers search in parallel, and take turns to allocate and to link a group.</para>
/// </summary>
internal sealed unsafe class MemTable
{
    /// <summary>The number of a key's versions that a read of an older state skips linearly before it searches instead.</summary>
    private const int MaxWalk = 8;

    /// <summary>The number of keys whose searches overlap: about as many as a core has cache misses outstanding.</summary>
    private const int GroupSize = 16;

    private readonly Arena _arena;
    private readonly PointIndex _index;
    private readonly SkipList _entries;
    private readonly Lock _rangeLock = new(), _allocating = new(), _linking = new();
    private readonly List<RangeTombstone> _ranges = [];
    private volatile RangeTombstoneSet? _rangeSet;
    private int _rangeCount;
    private int _holders = 1;
    private long _reservedOperationBytes;

    /// <param name="pool">The pool that supplies its memory.</param>
    /// <param name="log">The first segment that holds its entries.</param>
    /// <param name="expectedBytes">The expected size of the memtable.</param>
    internal MemTable(ArenaPool pool, FileNumber log, long expectedBytes)
    {
        _arena = new Arena(pool);
        _index = new PointIndex(expectedBytes);
        _entries = new SkipList(_arena);
        Log = log;
    }

    internal FileNumber Log { get; }

    /// <summary>Entries, range tombstones and skip records.</summary>
    internal long Count { get; private set; }

    /// <summary>The arena bytes in use, and those of reserved operations. REQUIRES: the gate is held.</summary>
    internal long UsedBytes
    {
        get
        {
            if (!IsShared)
                return _arena.UsedBytes;
            lock (_allocating)
                return _arena.UsedBytes + _reservedOperationBytes;
        }
    }

    internal long ReservedBytes => _arena.ReservedBytes + _index.Bytes;

    internal int RangeCount => Volatile.Read(ref _rangeCount);

    internal SequenceNumber LastSequence { get; private set; }

    private bool IsShared => _reservedOperationBytes > 0;

    internal void Add(SequenceNumber sequence, ValueKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (kind == ValueKind.RangeDelete)
            AddRange(key, value, sequence);
        else if (IsShared)
            AddSharedPoint(key, InternalKey.Pack(sequence, kind), value);
        else
            AddPoint(key, InternalKey.Pack(sequence, kind), value);
        Count++;
        LastSequence = sequence;
    }

    /// <summary>Counts a skip record, so that a flush retires its segment and carries its number into the manifest.</summary>
    internal void Skip(SequenceNumber through)
    {
        Count++;
        LastSequence = through;
    }

    /// <summary>Adds the encoded operations of a batch, under consecutive sequence numbers.</summary>
    internal void AddBatch(SequenceNumber sequence, ReadOnlySpan<byte> operations)
    {
        if (!operations.IsEmpty)
            CountUpTo(sequence, Insert(sequence, operations, IsShared));
    }

    /// <summary>Counts operations that <see cref="AddReserved"/> adds later. REQUIRES: the gate is held.</summary>
    internal void Reserve(SequenceNumber sequence, int count, int bytes)
    {
        CountUpTo(sequence, sequence + (ulong)count);
        _reservedOperationBytes += bytes;
    }

    /// <summary>Adds reserved operations, in any order and on any thread.</summary>
    internal void AddReserved(SequenceNumber sequence, ReadOnlySpan<byte> operations) =>
        Insert(sequence, operations, isShared: true);

    /// <summary>REQUIRES: the gate is held, and <see cref="AddReserved"/> has returned.</summary>
    internal void EndReservation(int bytes) => _reservedOperationBytes -= bytes;

    /// <summary>
    /// Adds all entries of a load. Range tombstones go through <see cref="Add"/>. REQUIRES: there are no readers yet.
    /// </summary>
    internal void Take(SortedLoad load, ReadOnlySpan<byte> source)
    {
        Invariant.Check(_holders == 1, "A memtable is loaded before it has readers.");
        if (load.Count == 0)
            return;
        Count += load.Count;
        LastSequence = load.LastSequence > LastSequence ? load.LastSequence : LastSequence;
        load.MoveTo(_entries, _index, source);
    }

    /// <param name="lookupKey">An internal key of kind <see cref="ValueKind.Lookup"/>.</param>
    /// <param name="coveredBelow">Entries older than this are covered by a newer range tombstone.</param>
    /// <param name="sink">Receives the value, if there is one.</param>
    /// <param name="patch">The newest patch of the key that the read has found. Its base may be in an older source.</param>
    internal LookupState Get<TSink>(
        scoped ReadOnlySpan<byte> lookupKey, SequenceNumber coveredBelow, ref TSink sink, scoped ref byte[]? patch)
        where TSink : struct, IValueSink, allows ref struct
    {
        ReadOnlySpan<byte> userKey = InternalKey.UserKey(lookupKey);
        SkipList.Node* node = NewestOf(userKey, InternalKey.Trailer(lookupKey));
        while (node != null && (ValueKind)(byte)node->Trailer == ValueKind.Patch)
        {
            patch ??= SkipList.Node.Value(node).ToArray();
            node = SkipList.NextOf(node);
            if (node != null && !SkipList.Node.Key(node).SequenceEqual(userKey))
                node = null;
        }

        if (node == null)
            return LookupState.Absent;
        if ((ValueKind)(byte)node->Trailer == ValueKind.Delete || node->Trailer >> 8 < coveredBelow.Value)
            return LookupState.Deleted;
        return ValuePatch.Deliver(patch, SkipList.Node.Value(node), ref sink);
    }

    /// <summary>Prefetches the newest entries of the keys with these hashes, so that their cache misses overlap.</summary>
    internal void Prefetch(ReadOnlySpan<ulong> hashes)
    {
        foreach (ulong hash in hashes)
            _index.Prefetch(hash);
        foreach (ulong hash in hashes)
            _index.PrefetchEntry(hash);
    }

    internal RangeTombstoneSet RangeTombstones()
    {
        if (RangeCount == 0)
            return RangeTombstoneSet.Empty;
        if (_rangeSet is { } current)
            return current;
        lock (_rangeLock)
            return _rangeSet ??= RangeTombstoneSet.Of(_ranges);
    }

    internal RangeTombstone[] RangeList()
    {
        lock (_rangeLock)
            return [.. _ranges];
    }

    /// <summary>The caller holds the memtable for as long as it uses the iterator.</summary>
    internal InternalIterator NewIterator() => new MemTableIterator(_entries);

    /// <summary>Adds a reference. The caller must already hold one, or hold the lock that guards a view that does.</summary>
    internal void Hold()
    {
        int holders = Interlocked.Increment(ref _holders);
        Invariant.Check(holders > 1, "A memtable whose memory is freed gets no new reference.");
    }

    internal void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            _arena.FreeAll();
            _index.Free();
        }
    }

    private void CountUpTo(SequenceNumber first, SequenceNumber next)
    {
        Count += (long)(next.Value - first.Value);
        LastSequence = new SequenceNumber(next.Value - 1);
    }

    /// <returns>The number after that of the last operation.</returns>
    [SkipLocalsInit]
    private SequenceNumber Insert(SequenceNumber sequence, ReadOnlySpan<byte> operations, bool isShared)
    {
        SkipList.Insertion* group = stackalloc SkipList.Insertion[GroupSize];
        ulong* hashes = stackalloc ulong[GroupSize];
        while (!operations.IsEmpty)
        {
            int count;
            using (isShared ? _allocating.EnterScope() : default)
                count = Prepare(ref sequence, ref operations, group);
            for (int i = 0; i < count; i++)
                _index.Prefetch(hashes[i] = UserKeyHash.Of(SkipList.Node.Key(group[i].Entry)));
            for (int i = 0; i < count; i++)
                _index.Find(hashes[i], SkipList.Node.Key(group[i].Entry), out group[i].Newest);
            _entries.SearchAll(group, count, isShared);
            using (isShared ? _linking.EnterScope() : default)
            {
                _entries.LinkAll(group, count);
                for (int i = 0; i < count; i++)
                {
                    // A newer version may have been linked first. The index may have evicted it, so only the list can tell.
                    if (!isShared || SkipList.IsNewest(group[i].Entry))
                        _index.Set(hashes[i], group[i].Entry);
                }
            }
        }

        return sequence;
    }

    /// <summary>Creates the nodes of the next group, and returns their number.</summary>
    private int Prepare(ref SequenceNumber sequence, ref ReadOnlySpan<byte> operations, SkipList.Insertion* group)
    {
        int count = 0;
        for (; count < GroupSize && !operations.IsEmpty; sequence += 1)
        {
            bool isWhole = Operations.TryRead(ref operations, out ValueKind kind, out var key, out var value);
            Invariant.Check(isWhole, "A batch does not end within an operation.");
            if (kind == ValueKind.RangeDelete)
                AddRange(key, value, sequence);
            else
                group[count++] = _entries.Prepare(key, InternalKey.Pack(sequence, kind), value);
        }

        return count;
    }

    private void AddSharedPoint(ReadOnlySpan<byte> key, ulong trailer, ReadOnlySpan<byte> value)
    {
        using Lock.Scope allocating = _allocating.EnterScope(), linking = _linking.EnterScope();
        AddPoint(key, trailer, value);
    }

    private void AddPoint(ReadOnlySpan<byte> key, ulong trailer, ReadOnlySpan<byte> value)
    {
        ulong hash = UserKeyHash.Of(key);
        // Prefetch the index slot while the list is searched.
        _index.Prefetch(hash);
        _index.Set(hash, _entries.Insert(key, trailer, value));
    }

    /// <summary>Returns the newest entry of a key that is not newer than the trailer, or null.</summary>
    private SkipList.Node* NewestOf(ReadOnlySpan<byte> userKey, ulong trailer)
    {
        // Skip the index of an empty memtable, to avoid needless cache misses.
        if (_entries.First == null)
            return null;
        PointIndex.Answer answer = _index.Find(UserKeyHash.Of(userKey), userKey, out SkipList.Node* node);
        if (answer == PointIndex.Answer.Absent)
            return null;
        int walked = 0;
        while (answer == PointIndex.Answer.Known && node != null && node->Trailer > trailer)
        {
            node = SkipList.NextOf(node);
            if (++walked == MaxWalk)
                answer = PointIndex.Answer.Unknown;
        }

        if (answer == PointIndex.Answer.Unknown)
            node = _entries.Seek(userKey, trailer);
        else if (walked == 0)
            return node;
        return node != null && SkipList.Node.Key(node).SequenceEqual(userKey) ? node : null;
    }

    private void AddRange(ReadOnlySpan<byte> begin, ReadOnlySpan<byte> end, SequenceNumber sequence)
    {
        lock (_rangeLock)
        {
            _ranges.Add(new RangeTombstone(begin.ToArray(), end.ToArray(), sequence));
            _rangeSet = null;
            Volatile.Write(ref _rangeCount, _ranges.Count);
        }
    }
}
