using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Journals;

/// <summary>
/// Adds chunks to an index, or removes entries from them. The index assigns the offsets when it applies the change, so they are
/// consecutive, and no entry ever appears below one that a reader has seen.
/// </summary>
/// <param name="Prefix">The common prefix of the index's row keys.</param>
/// <param name="Chunks">The entries, without offsets.</param>
/// <param name="Removes">Whether they are removed.</param>
/// <param name="Floor">The slice's <see cref="JournalKeys.OffsetFloor"/>.</param>
internal sealed record IndexChange(byte[] Prefix, IReadOnlyList<IndexChunk> Chunks, bool Removes, long Floor) : DeferredChange
{
    /// <summary>Whether the index may have some of the entries, or others of their chunks. It adds only the rest.</summary>
    public bool MayRepeat { get; init; }

    /// <summary>The index may have lost earlier entries, which these must not overtake.</summary>
    public override bool IsSentAgainAfterRewind => !Removes;

    public override bool Scans => Removes && IndexCounter.IsOfTag(KeyOf(JournalKeys.Counter));

    public static IndexChange Read(ref FieldReader reader, bool removes)
    {
        var prefix = reader.Bytes().ToArray();
        var floor = reader.Count(long.MaxValue);
        var chunks = new IndexChunk[reader.Items()];
        for (var i = 0; i < chunks.Length; i++) chunks[i] = IndexChunk.Read(ref reader, lastOffset: 0);
        return new IndexChange(prefix, chunks, removes, floor);
    }

    public override void Apply(BatchContext batch)
    {
        var rows = batch.Rows;
        var counterKey = KeyOf(JournalKeys.Counter);
        if (Removes)
        {
            foreach (var chunk in Chunks) Remove(batch, chunk);
            if (Scans) IndexCounter.HideIfEmpty(rows, Prefix);
            return;
        }
        var issued = IndexCounter.TryGet(rows, counterKey, out var counter) ? IssuedOffsets.Decode(counter) : IssuedOffsets.None;
        issued = issued.RaisedTo(Floor, batch.RewindFloor);
        var offset = issued.Last;
        foreach (var chunk in Chunks)
        {
            if (MayRepeat && ImportedIndexRow.Read(batch, Prefix, chunk.Number)?.Lists(chunk) == true) continue;
            var offsetKey = KeyOf(JournalKeys.ChunkOffset(chunk.Slice, chunk.Number));
            var earlier = MayRepeat && rows.TryGet(offsetKey, out var stored) ? stored : default;
            var entries = earlier.IsEmpty ? chunk.Entries : Missing(batch, chunk, earlier);
            if (entries.Count == 0) continue;
            var placed = chunk with { Entries = entries.ConvertAll(entry => entry with { Offset = ++offset }) };
            rows.Put(KeyOf(JournalKeys.Chunk(offset)), placed.Encode(offset));
            var place = JournalKeys.EncodeCounter(offset);
            rows.Put(offsetKey, earlier.IsEmpty ? place : (byte[])[.. earlier.Span, .. place]);
        }
        rows.Put(counterKey, (issued with { Last = offset }).Encode());
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Count((int)(Removes ? Kind.UnindexEvents : MayRepeat ? Kind.ReindexEvents : Kind.IndexEvents));
        fields.Bytes(Prefix);
        fields.Count(Floor);
        fields.Count(Chunks.Count);
        foreach (var chunk in Chunks) chunk.Write(fields, lastOffset: 0);
    }

    private static (Key, long) EventOf(IndexEntry entry) => (entry.Id, entry.SequenceNr);

    private List<IndexEntry> Missing(BatchContext batch, IndexChunk chunk, ReadOnlyMemory<byte> offsets) =>
        [.. chunk.Entries.ExceptBy(PiecesAt(batch, offsets).SelectMany(piece => piece.Chunk.Entries).Select(EventOf), EventOf)];

    private void Remove(BatchContext batch, IndexChunk removed)
    {
        var rows = batch.Rows;
        var offsetKey = KeyOf(JournalKeys.ChunkOffset(removed.Slice, removed.Number));
        if (!rows.TryGet(offsetKey, out var offsets))
        {
            ImportedIndexRow.Read(batch, Prefix, removed.Number)?.Remove(removed);
            return;
        }
        var events = removed.Entries.Select(EventOf).ToHashSet();
        var left = new List<byte>();
        foreach (var (lastOffset, chunk) in PiecesAt(batch, offsets))
        {
            var isChanged = chunk.Entries.RemoveAll(entry => events.Contains(EventOf(entry))) > 0;
            if (chunk.Entries.Count == 0) rows.Delete(KeyOf(JournalKeys.Chunk(lastOffset)));
            else
            {
                left.AddRange(JournalKeys.EncodeCounter(lastOffset));
                if (isChanged) rows.Put(KeyOf(JournalKeys.Chunk(lastOffset)), chunk.Encode(lastOffset));
            }
        }
        if (left.Count == 0) rows.Delete(offsetKey);
        else if (left.Count < offsets.Length) rows.Put(offsetKey, left.ToArray());
    }

    /// <summary>Reads the rows of a chunk. It has several only if its events were sent again.</summary>
    private IEnumerable<(long LastOffset, IndexChunk Chunk)> PiecesAt(BatchContext batch, ReadOnlyMemory<byte> offsets)
    {
        for (var at = 0; at < offsets.Length; at += sizeof(long))
        {
            var lastOffset = JournalKeys.ReadCounter(offsets.Slice(at, sizeof(long)));
            var row = batch.Rows.TryGet(KeyOf(JournalKeys.Chunk(lastOffset)), out var value) ? value : default;
            batch.BytesRead += row.Length;
            yield return (lastOffset, IndexChunk.Decode(row, lastOffset));
        }
    }

    private byte[] KeyOf(byte[] sortKey) => [.. Prefix, .. sortKey];
}
