using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Journals;

/// <summary>The state of one persistence id. It outlives the events, and a purge leaves one as its tombstone.</summary>
/// <param name="Highest">The highest sequence number that was used, even by a rejected event.</param>
/// <param name="DeletedTo">No event up to this sequence number exists.</param>
/// <param name="LastWrite">The last append or claim. Only later ones of the same source may append.</param>
/// <param name="FirstChunk">The chunk in which the id was sent to the index of ids.</param>
/// <param name="Generation">Increases with the first append and with each claim.</param>
internal readonly record struct JournalHead(long Highest, long DeletedTo, UniqueId LastWrite, long FirstChunk, long Generation)
{
    /// <summary>The <see cref="LastWrite"/> of an unfinished purge, and of a tombstone that no actor has claimed.</summary>
    public static readonly UniqueId Purge = new(Source: 0, ulong.MaxValue);

    public bool IsPurged => LastWrite == Purge;

    /// <summary>An empty value is the head of an id without events. A missing generation is 0.</summary>
    public static JournalHead Decode(ReadOnlyMemory<byte> value)
    {
        var reader = new FieldReader(value);
        return new JournalHead(
            reader.Count(long.MaxValue), reader.Count(long.MaxValue), UniqueId.Read(ref reader), reader.Count(), reader.Count());
    }

    /// <summary>Chunks and generations continue above it after a rewind. It is scaled down, because they have 48 bits.</summary>
    public static long FloorOf(BatchContext batch) => batch.RewindFloor / 16;

    /// <summary>Whether a source is the writer. An actor that recovered before a rewind may know events that are lost.</summary>
    public bool Admits(ulong source, BatchContext batch) => LastWrite.Source == source && Generation >= FloorOf(batch);

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(40);
        fields.Count(Highest);
        fields.Count(DeletedTo);
        LastWrite.Write(fields);
        fields.Count(FirstChunk);
        if (Generation > 0) fields.Count(Generation);
        return fields.Written;
    }
}
