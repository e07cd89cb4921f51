using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Journals;

/// <summary>Converts the values of SQL rows, and refuses those that exceed the journal's limits.</summary>
internal static class SqlValues
{
    private const int MaxEventCost = 8 << 20;

    public static string TextOf(Key name) => Encoding.UTF8.GetString(name.Span);

    public static string Quote(Key name) => ReadDiagnostics.Quote(TextOf(name));

    public static Key Name(string text) => Encoding.UTF8.GetBytes(text) is { Length: > 0 and <= JournalKeys.MaxNameBytes } bytes
        ? Key.Create(bytes)
        : throw new TransferAbortedException(
            $"A persistence id or a tag has 1 to {JournalKeys.MaxNameBytes} bytes, unlike {ReadDiagnostics.Quote(text)}.");

    /// <summary>Stops at the first tag above the limit, which makes the event invalid. A cell can hold millions.</summary>
    public static Key[] Tags(string list, string separator)
    {
        if (list.Length == 0) return [];
        var tags = new List<Key>();
        var seen = new HashSet<string>();
        foreach (var range in list.AsSpan().Split(separator.AsSpan()))
        {
            var tag = list[range];
            var isNew = tag.Length > 0 && seen.Add(tag);
            if (isNew) tags.Add(Name(tag));
            if (tags.Count > JournalEvent.MaxTags) break;
        }
        return [.. tags];
    }

    /// <summary>The SQL plugin passes the serializer's manifest to event adapters, so it is also stored as theirs.</summary>
    public static ImportedEvent Event(
        long ordering, Key id, long sequenceNr, long created, SerializedValue value, string writer, Key[] tags) =>
        ordering is < 1 or > ImportedEvent.MaxOrdering || sequenceNr < 1 || created < 0
            ? throw new TransferAbortedException(
                $"Event {sequenceNr} of {Quote(id)} is out of range, with ordering {ordering} and time {created}.")
            : Checked(new ImportedEvent(
                id, ordering, new(sequenceNr, tags, new EventPayload(value, created, value.Manifest, writer).EncodePacked())));

    public static ImportedEvent WithTag(this ImportedEvent row, Key tag) =>
        row.Event.Tags.Contains(tag) ? row : Checked(row with { Event = row.Event with { Tags = [.. row.Event.Tags, tag] } });

    public static SnapshotKey Snapshot(Key id, long sequenceNr, long created) =>
        sequenceNr < 0 || created < 0 || created > DateTime.MaxValue.Ticks
            ? throw new TransferAbortedException($"Snapshot {sequenceNr} of {Quote(id)} is out of range, with time {created}.")
            : new SnapshotKey(id, sequenceNr, created);

    private static ImportedEvent Checked(ImportedEvent row) =>
        row.Event.Tags.Length > JournalEvent.MaxTags || row.Event.CostFor(row.Id) > MaxEventCost
            ? throw new TransferAbortedException(
                $"Event {row.Event.SequenceNr} of {Quote(row.Id)} exceeds {JournalEvent.MaxTags} tags "
                + $"or {MaxEventCost >> 20} MiB.")
            : row;
}
