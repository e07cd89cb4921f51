using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Journals;

/// <summary>What one request of an import stores for a persistence id.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="Events">Some of its events, in any order.</param>
/// <param name="Highest">A lower bound for its highest sequence number.</param>
/// <param name="DeletedTo">A lower bound for its deleted events. It applies only if the id has no stored event.</param>
internal sealed record ImportedEntity(Key Id, IReadOnlyList<ImportedEvent> Events, long Highest = 0, long DeletedTo = 0)
{
    public long Cost => 2 * Id.Length + 256 + Events.Sum(imported => imported.Event.CostFor(Id));

    public static ImportedEntity Read(ref FieldReader reader)
    {
        var id = JournalKeys.ReadName(ref reader);
        var highest = reader.Count(long.MaxValue);
        var deletedTo = reader.Count(highest);
        var events = new List<ImportedEvent>();
        for (var count = reader.Items(); count > 0 && reader.IsValid; count--) events.Add(ImportedEvent.Read(ref reader, id));
        return new ImportedEntity(id, events, highest, deletedTo);
    }

    public void Write(FieldBuffer fields)
    {
        fields.Bytes(Id.Span);
        fields.Count(Highest);
        fields.Count(DeletedTo);
        fields.Count(Events.Count);
        foreach (var imported in Events) imported.Write(fields);
    }
}

/// <summary>An event with its position in an SQL journal.</summary>
internal sealed record ImportedEvent(Key Id, long Ordering, JournalEvent Event)
{
    /// <summary>An ordering becomes a chunk number, and stays below those that follow a rewind.</summary>
    public const long MaxOrdering = 1L << 46;

    public static ImportedEvent Read(ref FieldReader reader, Key id) =>
        new(id, reader.Count(MaxOrdering), JournalEvent.Read(ref reader, reader.Count(long.MaxValue)));

    /// <summary>Writes everything but the id.</summary>
    public void Write(FieldBuffer fields)
    {
        fields.Count(Ordering);
        fields.Count(Event.SequenceNr);
        Event.Write(fields);
    }
}
