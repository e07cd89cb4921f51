using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Repairs;

/// <summary>
/// Copies one table without its unreadable blocks. A lost entry may have hidden an older one, so each older key that such a block
/// may have held gets a tombstone in its place. Used once, by one thread.
/// <para>Invariant: exactly the keys whose reads needed a dropped block become absent. All others keep their values.</para>
/// <para>It depends on what the disk returns, so it is not asserted. <c>RepairSpec</c> checks it.</para>
/// </summary>
internal sealed class TableRewrite(StoreContext context, ReadView view, int level, TableInfo table, TableReader reader)
{
    private readonly ReadView _newer = new(view.Active, view.Immutables, NewerThan(view.Tables, table), static _ => { });
    private byte[] _lastKey = [];

    /// <summary>The patches of the last key that was copied, until it is known whether their base is lost.</summary>
    private readonly List<(byte[] Key, byte[] Value)> _patches = [];

    /// <exception cref="StorageException">Another block is unreadable too, here or in another table.</exception>
    internal ManifestEdit Run(TableCatalog catalog, IReadOnlyList<DamagedBlock> droppable)
    {
        using var writing = new TableWriting(context, catalog, level, [.. reader.RangeTombstones], long.MaxValue);
        Dictionary<long, DamagedBlock> byOffset = droppable.ToDictionary(block => block.Offset);
        byte[] lostKey = [];
        foreach ((BlockLocation location, _, _) in TableBlocks.Of(reader))
        {
            ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));
            if (TableBlocks.TryRead(reader.File, location) is { } entries)
            {
                // Older versions of a dropped block's last key continue in the next blocks.
                foreach ((byte[] key, byte[] value) in entries)
                {
                    if (!InternalKey.UserKey(key).SequenceEqual(lostKey))
                        Copy(key, value, writing);
                }

                continue;
            }

            DamagedBlock block = byOffset.GetValueOrDefault(location.Offset)
                ?? throw reader.File.Damaged(location.Offset, "a further block is unreadable");
            WritePatches(writing, block);
            HideOlderEntries(block, writing);
            if (block.Spans(block.Last))
                lostKey = block.Last;
        }

        WritePatches(writing, next: null);
        var edit = new ManifestEdit();
        edit.Removed.Add((level, table.Number));
        edit.Added.AddRange(writing.Finish().Select(written => (level, written)));
        return edit;
    }

    private static TableSet NewerThan(TableSet tables, TableInfo table)
    {
        var edit = new ManifestEdit();
        edit.Removed.AddRange(tables.Levels.SelectMany((run, depth) => run.Select(other => (depth, other.Number)))
            .SkipWhile(other => other.Number != table.Number));
        return tables.With(edit);
    }

    private void Copy(byte[] key, byte[] value, TableWriting writing)
    {
        bool isPatch = InternalKey.Kind(key) == ValueKind.Patch;
        bool continues = _patches is [var first, ..] && InternalKey.UserKey(first.Key).SequenceEqual(InternalKey.UserKey(key));
        if (!isPatch || !continues)
            WritePatches(writing, next: null);
        if (isPatch)
            _patches.Add((key, value));
        else
            writing.Add(key, value);
    }

    /// <summary>If their base may be in the dropped block that follows, the patches would apply to an older value.</summary>
    private void WritePatches(TableWriting writing, DamagedBlock? next)
    {
        foreach ((byte[] key, byte[] value) in _patches)
        {
            ReadOnlySpan<byte> userKey = InternalKey.UserKey(key);
            if (next?.MayContinue(userKey) == true)
                writing.Add(InternalKey.ToArray(userKey, InternalKey.Sequence(key), ValueKind.Delete), []);
            else
                writing.Add(key, value);
        }

        _patches.Clear();
    }

    private void HideOlderEntries(DamagedBlock block, TableWriting writing)
    {
        IEnumerable<TableInfo[]> runs = view.Tables.Levels[0].SkipWhile(other => other != table).Skip(1)
            .Select(other => new[] { other }).Concat(view.Tables.Levels.Skip(level + 1));
        InternalIterator[] sources = [.. runs.Select(run => new LevelIterator(context.TableCache, run, fillCache: false))];
        if (sources.Length == 0)
            return;
        using var older = new MergingIterator(sources);
        for (older.Seek(InternalKey.ToArray(block.First, SequenceNumber.Max, ValueKind.Lookup)); older.Valid; older.Next())
        {
            ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));
            ReadOnlySpan<byte> key = InternalKey.UserKey(older.Key);
            if (key.SequenceCompareTo(block.Last) > 0)
                return;
            if (!reader.MayContain(key) || !block.Spans(key) || key.SequenceEqual(_lastKey))
                continue;
            _lastKey = key.ToArray();
            if (InternalKey.Sequence(older.Key) < table.LargestSequence && !HasNewerEntry(key))
                writing.Add(InternalKey.ToArray(key, table.LargestSequence, ValueKind.Delete), []);
        }
    }

    private bool HasNewerEntry(ReadOnlySpan<byte> key)
    {
        var sink = default(NoSink);
        try
        {
            return PointReader.Get(context.TableCache, _newer, key, SequenceNumber.Max, cachedOnly: false, ref sink)
                != LookupState.Absent;
        }
        catch (StorageException e) when (e is CorruptionException or StorageIOException { Operation: "pread" })
        {
            // The key stays unreadable until that newer table is rewritten, which hides the older entry.
            return true;
        }
    }
}
