using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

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
    public static IndexChange Read(ref FieldReader reader, bool removes)
    {
        var (prefix, floor, chunks) = (reader.Bytes().ToArray(), reader.Count(long.MaxValue), new IndexChunk[reader.Items()]);
        for (var i = 0; i < chunks.Length; i++) chunks[i] = IndexChunk.Read(ref reader, lastOffset: 0);
        return new IndexChange(prefix, chunks, removes, floor);
    }

    public override void Apply(BatchContext batch)
    {
        var rows = batch.Rows;
        if (Removes)
        {
            foreach (var chunk in Chunks) Remove(rows, chunk);
            return;
        }
        var counterKey = KeyOf(JournalKeys.Counter);
        var offset = Math.Max(Floor, JournalKeys.ReadCounter(rows.TryGet(counterKey, out var counter) ? counter : default));
        foreach (var chunk in Chunks)
        {
            var placed = chunk with { Entries = chunk.Entries.ConvertAll(entry => entry with { Offset = ++offset }) };
            rows.Put(KeyOf(JournalKeys.Chunk(offset)), placed.Encode(offset));
            rows.Put(KeyOf(JournalKeys.ChunkOffset(chunk.Slice, chunk.Number)), JournalKeys.EncodeCounter(offset));
        }
        rows.Put(counterKey, JournalKeys.EncodeCounter(offset));
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Count((int)(Removes ? Kind.UnindexEvents : Kind.IndexEvents));
        fields.Bytes(Prefix);
        fields.Count(Floor);
        fields.Count(Chunks.Count);
        foreach (var chunk in Chunks) chunk.Write(fields, lastOffset: 0);
    }

    private void Remove(RowDraft rows, IndexChunk removed)
    {
        var offsetKey = KeyOf(JournalKeys.ChunkOffset(removed.Slice, removed.Number));
        if (!rows.TryGet(offsetKey, out var stored)) return;
        var lastOffset = JournalKeys.ReadCounter(stored);
        var chunkKey = KeyOf(JournalKeys.Chunk(lastOffset));
        var chunk = IndexChunk.Decode(rows.TryGet(chunkKey, out var value) ? value : default, lastOffset);
        var events = removed.Entries.Select(entry => (entry.Id, entry.SequenceNr)).ToHashSet();
        chunk.Entries.RemoveAll(entry => events.Contains((entry.Id, entry.SequenceNr)));
        if (chunk.Entries.Count > 0) rows.Put(chunkKey, chunk.Encode(lastOffset));
        else
        {
            rows.Delete(chunkKey);
            rows.Delete(offsetKey);
        }
    }

    private byte[] KeyOf(byte[] sortKey) => [.. Prefix, .. sortKey];
}
