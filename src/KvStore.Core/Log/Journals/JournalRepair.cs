using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>
/// Makes the indexes of a journal agree with its slices during a restore. An index can lack events that were still in the outbox.
/// In an old backup without a cut, it can also list events that its slice lacks. The caller passes all rows to
/// <see cref="Survey"/>, then to <see cref="Keep"/>, and finally writes <see cref="IndexRows"/>. Not thread-safe.
/// </summary>
internal sealed class JournalRepair
{
    private readonly long[] _lastChunks = new long[JournalLayout.Shards];
    private readonly Dictionary<(Key Index, int Slice), long> _indexedTo = [];
    private readonly Dictionary<Key, IssuedOffsets> _issued = [];

    /// <summary>For each index that loses chunks, the offset before the first one.</summary>
    private readonly Dictionary<Key, long> _intactTo = [];

    private readonly List<(Key Index, int Slice, long Chunk, IndexEntry Entry)> _missing = [];

    public void Survey(Key partitionKey, Row row)
    {
        var isCounter = row.Key.AsSpan().SequenceEqual(JournalKeys.Counter);
        if (JournalKeys.SliceNumberOf(partitionKey) is { } slice)
        {
            if (isCounter) _lastChunks[slice] = JournalKeys.ReadCounter(row.Value);
        }
        else if (isCounter) _issued[partitionKey] = IssuedOffsets.Decode(row.Value);
        // The rows are sorted, so the last one has the highest number.
        else if (row.Key is [JournalKeys.ChunkOffsetArea, var source, ..])
            _indexedTo[(partitionKey, source)] = JournalKeys.NumberOf(row.Key);
    }

    /// <summary>Returns whether a row is restored, and notes the events that an index lacks.</summary>
    public bool Keep(Key partitionKey, Row row, JournalLayout layout)
    {
        if (JournalKeys.SliceNumberOf(partitionKey) is not { } slice)
        {
            return row.Key switch
            {
                [JournalKeys.ChunkOffsetArea, var source, ..] => JournalKeys.NumberOf(row.Key) <= _lastChunks[source],
                [JournalKeys.ChunkArea, ..] => KeepChunk(partitionKey, row),
                _ => false,
            };
        }
        if (row.Key[0] == JournalKeys.HeadArea)
        {
            var entry = new IndexEntry(JournalKeys.IdOf(row.Key), SequenceNr: 0, Bytes: 0);
            Require(JournalKeys.PersistenceIds, slice, JournalHead.Decode(row.Value).FirstChunk, entry);
        }
        else if (row.Key[0] == JournalKeys.EventArea)
        {
            var stored = JournalEvent.Decode(JournalKeys.NumberOf(row.Key), row.Value, out var chunk);
            if (layout.IsImported(chunk)) return true;
            foreach (var index in IndexUpdates.IndexesOf(stored, layout.IndexesAll))
                Require(index, slice, chunk, new IndexEntry(JournalKeys.IdOf(row.Key), stored.SequenceNr, row.Value.Length));
        }
        var isOfEarlierRestore =
            row.Key.AsSpan().SequenceEqual(JournalKeys.OffsetFloor) || row.Key[0] == JournalKeys.RestoredToArea;
        return !isOfEarlierRestore && row.Key is not [ImportEvents.RunArea];
    }

    /// <summary>
    /// Returns the counter of each index, the chunks that it lacked, and each slice's floor for the indexes that do not exist
    /// yet. The offsets continue far above those of the backup, because the original journal went on, and a reader that has saved
    /// one of its later offsets must not skip new events. Slice 0 records where each index ended, so that such a reader can
    /// tell that it has seen events that are lost.
    /// </summary>
    /// <param name="layout">The journal's layout.</param>
    /// <param name="restoredAt">The start of the restore, in milliseconds since 1970.</param>
    /// <param name="backup">The backup's cluster and name.</param>
    public IEnumerable<(Key PartitionKey, SortedRow Row)> IndexRows(JournalLayout layout, long restoredAt, string backup)
    {
        var floor = restoredAt * 1000;
        var encoded = JournalKeys.EncodeFloor(floor, backup);
        for (var slice = 0; slice < layout.Slices; slice++)
            yield return (JournalKeys.Slice(slice), new SortedRow(JournalKeys.OffsetFloor, encoded));
        foreach (var (index, issued) in _issued)
        {
            var end = JournalKeys.EncodeCounter(_intactTo.GetValueOrDefault(index, issued.Last));
            yield return (JournalKeys.Slice(0), new SortedRow(JournalKeys.RestoredTo(index), end));
        }
        var missing = _missing.ToLookup(one => one.Index);
        foreach (var index in _issued.Keys.Union(missing.Select(group => group.Key)))
        {
            var issued = _issued.GetValueOrDefault(index, IssuedOffsets.None);
            var offset = Math.Max(issued.Last, floor);
            var chunks = missing[index].GroupBy(one => (one.Slice, one.Chunk), one => one.Entry).OrderBy(chunk => chunk.Key);
            foreach (var entries in chunks)
            {
                var (slice, number) = entries.Key;
                var chunk = new IndexChunk(slice, number, [.. entries.Select(entry => entry with { Offset = ++offset })]);
                yield return (index, new SortedRow(JournalKeys.Chunk(offset), chunk.Encode(offset).ToArray()));
                yield return (index, new SortedRow(JournalKeys.ChunkOffset(slice, number), JournalKeys.EncodeCounter(offset)));
            }
            yield return (index, new SortedRow(JournalKeys.Counter, (issued with { Last = offset }).Encode()));
        }
    }

    private bool KeepChunk(Key index, Row row)
    {
        var chunk = IndexChunk.Decode(row.Value, JournalKeys.NumberOf(row.Key));
        if (chunk.IsImported || chunk.Number <= _lastChunks[chunk.Slice]) return true;
        _intactTo.TryAdd(index, chunk.Entries[0].Offset - 1);
        return false;
    }

    private void Require(Key index, int slice, long chunk, IndexEntry entry)
    {
        if (chunk > _indexedTo.GetValueOrDefault((index, slice))) _missing.Add((index, slice, chunk, entry));
    }
}
