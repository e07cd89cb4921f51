using System.Runtime.CompilerServices;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Repairs;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tables;

/// <summary>
/// One open SSTable. Its index root stays in memory, as does its filter unless that is paged. Other blocks are read through the
/// block cache. Immutable and thread-safe. Owned by the <see cref="TableCache"/>, which disposes it when it has no readers.
/// </summary>
internal sealed unsafe class TableReader : IDisposable
{
    private readonly TableFile _file;
    private readonly RootIndex _index;
    private readonly int _indexLevels;
    private readonly TableFilter? _filter;

    private TableReader(TableFile file, TableMetadata metadata)
    {
        _file = file;
        _index = metadata.Index;
        _indexLevels = metadata.IndexLevels;
        _filter = metadata.Filter;
        Properties = metadata.Properties;
        Info = metadata.Properties.ToInfo(file.Number, file.Length);
        RangeTombstones = metadata.RangeTombstones;
    }

    /// <summary>The table's metadata from the file itself, in the form that the manifest uses.</summary>
    public TableInfo Info { get; }

    /// <summary>The range tombstones, ordered by start key and then newest first.</summary>
    public IReadOnlyList<RangeTombstone> RangeTombstones { get; }

    /// <summary>Bytes of filter and index that are in memory while the table is open.</summary>
    public long MemorySize => _index.MemorySize + (_filter?.MemorySize ?? 0);

    internal TableProperties Properties { get; }

    internal TableFile File => _file;

    internal TableFilter? Filter => _filter;

    /// <summary>
    /// Opens the table <paramref name="number"/>. Reading needs no options, because the file is self-describing.
    /// </summary>
    /// <exception cref="CorruptionException">The footer, index, filter, tombstones or properties are damaged.</exception>
    /// <exception cref="UnsupportedFormatException">The file is not an SSTable of this engine, or has a newer
    /// version.</exception>
    public static TableReader Open(IFileSystem fileSystem, string path, FileNumber number, BlockCache? cache)
    {
        var file = new TableFile(fileSystem.OpenRead(path), number, cache);
        try
        {
            return new TableReader(file, TableMetadata.Read(file));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Looks for the newest entry of a user key that a read may see. No allocation; one atomic pin and release of a cached block.
    /// </summary>
    /// <param name="lookupKey">An internal key of kind <see cref="ValueKind.Lookup"/>.</param>
    /// <param name="coveredBelow">An entry with a lower sequence number counts as deleted: a newer range tombstone covers
    /// it.</param>
    /// <param name="sink">Receives the value, if there is one.</param>
    /// <param name="cachedOnly">Whether to return <see cref="LookupState.NotCached"/> instead of reading a block from
    /// disk.</param>
    public LookupState Get<TSink>(
        scoped ReadOnlySpan<byte> lookupKey, SequenceNumber coveredBelow, ref TSink sink, bool cachedOnly = false)
        where TSink : struct, IValueSink, allows ref struct
    {
        byte[]? patch = null;
        return Get(lookupKey, coveredBelow, ref sink, ref patch, cachedOnly);
    }

    /// <summary>
    /// The same for a read of several sources. The patch is the newest that it has found, whose base may be in an older source.
    /// </summary>
    internal LookupState Get<TSink>(
        scoped ReadOnlySpan<byte> lookupKey, SequenceNumber coveredBelow, ref TSink sink, scoped ref byte[]? patch,
        bool cachedOnly)
        where TSink : struct, IValueSink, allows ref struct
    {
        SequenceNumber patchedAt;
        fixed (byte* key = lookupKey)
        {
            int length = lookupKey.Length - InternalKey.TrailerSize;
            ulong hash = UserKeyHash.Of(key, length);
            if (_filter is not null && !_filter.MayContain(lookupKey[..length], hash, cachedOnly))
                return LookupState.Absent;
            ulong trailer = Unsafe.ReadUnaligned<ulong>(key + length);
            int ordinal = _index.FirstAtOrAfter(key, length, trailer);
            if (ordinal == _index.Count)
                return LookupState.Absent;
            IndexedBlock* indexed = _index.Block(ordinal);
            BlockLocation location = indexed->Location;
            if (_indexLevels == 2)
            {
                LookupState inPartition = FindInPartition(key, length, trailer, cachedOnly, ref location);
                if (inPartition != LookupState.Found)
                    return inPartition;
            }

            BlockPin pin;
            if (!cachedOnly)
                pin = _indexLevels == 1 ? _file.Pin(indexed, fillCache: true) : _file.Pin(location, fillCache: true);
            else if (!(_indexLevels == 1 ? _file.TryPinCached(indexed, out pin) : _file.TryPinCached(location, out pin)))
                return LookupState.NotCached;
            try
            {
                BlockMatch match = BlockSearch.FindPoint(pin.View, key, length, trailer, hash, out BlockEntry entry);
                if (match != BlockMatch.SameKey)
                    return match != BlockMatch.Damaged ? LookupState.Absent : throw Misfit(location);
                ulong found = entry.Trailer;
                var kind = (ValueKind)(byte)found;
                if (found >> 8 < coveredBelow.Value || kind is not (ValueKind.Put or ValueKind.Patch))
                    return LookupState.Deleted;
                var value = new ReadOnlySpan<byte>(entry.Value, entry.ValueLength);
                if (kind == ValueKind.Put)
                    return ValuePatch.Deliver(patch, value, ref sink);
                patch ??= value.ToArray();
                patchedAt = new SequenceNumber(found >> 8);
            }
            finally
            {
                pin.Release();
            }
        }

        // A table has at most one patch of a key for each snapshot, so this recurses only a few times.
        byte[] older = InternalKey.ToArray(InternalKey.UserKey(lookupKey), patchedAt, ValueKind.Put);
        return Get(older, coveredBelow, ref sink, ref patch, cachedOnly);
    }

    /// <summary>False when the Bloom filter rules the key out. Range tombstones are not considered.</summary>
    public bool MayContain(ReadOnlySpan<byte> userKey) =>
        _filter is null || _filter.MayContain(userKey, UserKeyHash.Of(userKey), cachedOnly: false);

    /// <summary>A cursor over all entries. The caller keeps the table open until it is disposed.</summary>
    /// <param name="fillCache">Whether to cache the blocks that it reads.</param>
    /// <param name="sequential">Whether to optimize for a full scan, with large reads that bypass the cache.</param>
    public InternalIterator NewIterator(bool fillCache = true, bool sequential = false) =>
        new TableIterator(_file, _index, _indexLevels, fillCache, sequential);

    /// <summary>Returns the approximate file offset of a key.</summary>
    public long ApproximateOffset(ReadOnlySpan<byte> userKey)
    {
        IndexCursor cursor = NewIndexCursor(fillCache: true);
        cursor.Seek(InternalKey.ToArray(userKey, SequenceNumber.Max, ValueKind.Lookup));
        long offset = cursor.Valid ? cursor.Block.Offset : Properties.DataSize;
        cursor.Dispose();
        return offset;
    }

    /// <summary>Reads every block from disk, and checks the table's metadata against its contents.</summary>
    /// <exception cref="CorruptionException">The table is inconsistent; the exception names the file and offset.</exception>
    public void Verify() => new TableVerifier(_file, this).Run();

    public void Dispose()
    {
        _index.Dispose();
        _filter?.Dispose();
        _file.Dispose();
    }

    /// <summary>Opens a table even if its metadata is damaged, and reports every read that fails, now or later.</summary>
    internal static TableReader OpenOrSalvage(IRandomAccessFile source, TableInfo info, BlockCache? cache, DamagedTables damage)
    {
        var file = new TableFile(source, info.Number, cache) { OnDamage = found => damage.Add(info.Number, found) };
        try
        {
            TableMetadata? metadata = null;
            try
            {
                metadata = info.NeedsSalvage ? null : TableMetadata.Read(file);
            }
            catch (StorageException e)
            {
                damage.Add(info.Number, e as CorruptionException ?? new CorruptionException(file.Path, 0, e.Message));
            }
            metadata ??= TableSalvage.Read(file, info);
            info.KnownRanges = metadata.RangeTombstones;
            return new TableReader(file, metadata);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Starts to read the data block that <see cref="Get{TSink}"/> would search. Returns false if there is none. It waits for the
    /// filter and the index if they are not cached.
    /// </summary>
    internal bool Prefetch(scoped ReadOnlySpan<byte> lookupKey)
    {
        int length = lookupKey.Length - InternalKey.TrailerSize;
        if (!MayContain(lookupKey[..length]))
            return false;
        fixed (byte* key = lookupKey)
        {
            ulong trailer = Unsafe.ReadUnaligned<ulong>(key + length);
            int ordinal = _index.FirstAtOrAfter(key, length, trailer);
            if (ordinal == _index.Count)
                return false;
            BlockLocation location = _index[ordinal];
            if (_indexLevels == 2 && FindInPartition(key, length, trailer, cachedOnly: false, ref location) != LookupState.Found)
                return false;
            _file.Prefetch(location);
            return true;
        }
    }

    internal IndexCursor NewIndexCursor(bool fillCache) => new(_file, _index, _indexLevels, fillCache);

    /// <summary>Returns a data block, or none if the table has only range tombstones.</summary>
    /// <param name="at">The block's position in the table's data: at least 0, and less than 1.</param>
    internal BlockLocation SampleBlock(double at) => BlockAt((long)(at * Properties.DataSize));

    /// <summary>Passes the internal key and the value length of each entry in one data block to a visitor.</summary>
    internal void VisitBlock(BlockLocation location, Action<ReadOnlySpan<byte>, int> visit)
    {
        if (location.IsNone)
            return;
        BlockPin pin = _file.Pin(location, fillCache: true);
        try
        {
            var cursor = new BlockCursor();
            cursor.Reset(pin.View);
            bool whole = cursor.SeekToFirst();
            for (; whole && cursor.Valid; whole = cursor.Next())
                visit(cursor.Key, cursor.Value.Length);
            if (!whole)
                throw Misfit(location);
        }
        finally
        {
            pin.Release();
        }
    }

    private BlockLocation BlockAt(long offset)
    {
        // The same samples are taken again after each write, and even an idle node has a few. They must not keep its disk busy.
        IndexCursor index = NewIndexCursor(fillCache: true);
        try
        {
            index.SeekToFirst();
            while (index.Valid && index.Block.End <= offset)
                index.Next();
            return index.Valid ? index.Block : BlockLocation.None;
        }
        finally
        {
            index.Dispose();
        }
    }

    // Replaces the location of an index partition with that of the data block that may hold the key.
    private LookupState FindInPartition(byte* key, int length, ulong trailer, bool cachedOnly, ref BlockLocation location)
    {
        BlockPin pin;
        if (!cachedOnly)
            pin = _file.Pin(location, fillCache: true);
        else if (!_file.TryPinCached(location, out pin))
            return LookupState.NotCached;
        pin.Retain();
        try
        {
            BlockMatch match = BlockSearch.Find(pin.View, key, length, trailer, out BlockEntry entry);
            if (match is BlockMatch.None)
                return LookupState.Absent;
            var value = new ReadOnlySpan<byte>(entry.Value, entry.ValueLength);
            if (match == BlockMatch.Damaged || !BlockLocation.TryRead(value, _file.Length, out BlockLocation block))
                throw Misfit(location);
            location = block;
            return LookupState.Found;
        }
        finally
        {
            pin.Release();
        }
    }

    private CorruptionException Misfit(BlockLocation location) =>
        _file.Damaged(location.Offset, "an entry of the block does not fit it");
}
