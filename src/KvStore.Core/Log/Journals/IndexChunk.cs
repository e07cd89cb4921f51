using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Journals;

/// <summary>
/// The entries that one index has for a chunk: the events that a slice stored together. They share a row, because a row for each
/// event would cost more than the event itself.
/// </summary>
/// <param name="Slice">The slice that has the events, or <see cref="AnySlice"/>.</param>
/// <param name="Number">The chunk's number in that slice.</param>
/// <param name="Entries">The entries, in the order of their offsets.</param>
internal sealed record IndexChunk(int Slice, long Number, List<IndexEntry> Entries)
{
    public const int MaxEvents = 256;

    /// <summary>Marks a row of imported entries. Each of their events is a chunk of its own, numbered by its offset.</summary>
    public const int AnySlice = JournalLayout.Shards;

    public bool IsImported => Slice == AnySlice;

    /// <param name="reader">The source.</param>
    /// <param name="lastOffset">The offset that the entries are relative to.</param>
    public static IndexChunk Read(ref FieldReader reader, long lastOffset)
    {
        var slice = reader.Count(AnySlice);
        var number = reader.Count();
        var count = reader.Items();
        var entries = new List<IndexEntry>(count);
        var id = default(Key);
        for (var i = 0; i < count; i++)
        {
            if (reader.Flag()) id = JournalKeys.ReadName(ref reader);
            reader.Require(!id.IsNone);
            entries.Add(new IndexEntry(id, reader.Count(long.MaxValue), (int)reader.Count(int.MaxValue))
            {
                Offset = lastOffset - reader.Count(),
            });
        }
        return new IndexChunk((int)slice, number, entries);
    }

    public static IndexChunk Decode(ReadOnlyMemory<byte> value, long lastOffset)
    {
        var reader = new FieldReader(value);
        return Read(ref reader, lastOffset);
    }

    public int SliceOf(IndexEntry entry, JournalLayout layout) => IsImported ? layout.SliceOf(entry.Id.Span) : Slice;

    /// <summary>Returns the chunk number that the entry's event has in its row.</summary>
    public long NumberOf(IndexEntry entry) => IsImported ? entry.Offset : Number;

    public ReadOnlyMemory<byte> Encode(long lastOffset)
    {
        var fields = new FieldBuffer(16 + 32 * Entries.Count);
        Write(fields, lastOffset);
        return fields.Written;
    }

    public void Write(FieldBuffer fields, long lastOffset)
    {
        fields.Count(Slice);
        fields.Count(Number);
        fields.Count(Entries.Count);
        var id = default(Key);
        foreach (var entry in Entries)
        {
            fields.Flag(entry.Id != id);
            if (entry.Id != id) fields.Bytes((id = entry.Id).Span);
            fields.Count(entry.SequenceNr);
            fields.Count(entry.Bytes);
            fields.Count(lastOffset - entry.Offset);
        }
    }
}

/// <summary>A reference to an event. In the index of persistence ids, only the id is set.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="SequenceNr">The sequence number.</param>
/// <param name="Bytes">The size of the event's row, by which a reader limits its pages.</param>
internal readonly record struct IndexEntry(Key Id, long SequenceNr, int Bytes)
{
    /// <summary>The position in the index, from 1. It is 0 until the index has assigned it.</summary>
    public long Offset { get; init; }
}
