using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Journals;

/// <summary>An event. Its payload is an encoded <see cref="EventPayload"/>.</summary>
internal readonly record struct JournalEvent(long SequenceNr, Key[] Tags, ReadOnlyMemory<byte> Payload)
{
    public const int MaxTags = 64;

    /// <summary>Parses an event's row, and returns the number of the chunk in which it was sent to the indexes.</summary>
    public static JournalEvent Decode(long sequenceNr, ReadOnlyMemory<byte> value, out long chunk)
    {
        var reader = new FieldReader(value);
        chunk = reader.Count();
        return Read(ref reader, sequenceNr);
    }

    public static JournalEvent Read(ref FieldReader reader, long sequenceNr)
    {
        var count = reader.Count(MaxTags);
        var tags = count > 0 ? new Key[count] : [];
        for (var i = 0; i < tags.Length; i++) tags[i] = JournalKeys.ReadName(ref reader);
        return new JournalEvent(sequenceNr, tags, reader.Bytes());
    }

    /// <summary>An upper bound of what the event adds to a batch: its row, and its entries in the outbox.</summary>
    public long CostFor(Key id)
    {
        const int overhead = 128;
        long cost = Payload.Length + (2 + Tags.Length) * (id.Length + overhead);
        foreach (var tag in Tags) cost += 2 * tag.Length;
        return cost;
    }

    public ReadOnlyMemory<byte> Encode(long chunk)
    {
        var fields = new FieldBuffer(Payload.Length + 32 + 24 * Tags.Length);
        fields.Count(chunk);
        Write(fields);
        return fields.Written;
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count(Tags.Length);
        foreach (var tag in Tags) fields.Bytes(tag.Span);
        fields.Bytes(Payload.Span);
    }
}
