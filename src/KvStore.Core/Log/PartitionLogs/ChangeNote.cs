using KvStore.Core.Binary;
using KvStore.Core.Changes;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Carries the entries for the change lists in a batch, so that every member lists them when it applies the batch. The note is a
/// row that the batch writes and deletes last, so no member stores or copies it. Pure.
/// </summary>
internal static class ChangeNote
{
    public static RowWrite[] AppendTo(RowWrite[] writes, List<ListedChange>? changes)
    {
        if (changes is null) return writes;
        var fields = new FieldBuffer();
        fields.Count(changes.Count);
        foreach (var change in changes)
        {
            fields.Bucket(change.Bucket);
            fields.Bytes(change.Entry.Span);
        }
        return [.. writes, RowWrite.Put(RowKeys.ChangeNote, fields.Written), RowWrite.Delete(RowKeys.ChangeNote)];
    }

    /// <summary>
    /// Returns the note alone of a batch that a member has accepted and never applies, or null if it has none. The batch may not
    /// have been chosen, so its versions are left out: a later write could have the same one.
    /// </summary>
    public static RowWrite[]? OfAbandoned(LogBatch batch)
    {
        if (!HasNote(batch.Writes)) return null;
        var changes = new List<ListedChange>();
        Read(batch.Writes[^2].Value, changes);
        return AppendTo([], changes.ConvertAll(WithoutVersion));
    }

    /// <summary>Returns the entries of the batches that a store applies, or null if they have none.</summary>
    public static ListedChange[]? In(LogEffect.Store store)
    {
        List<ListedChange>? changes = null;
        for (var i = 0; i < store.Changes.Count; i++)
        {
            if (store.Changes[i] is LogChange.WriteRows { Writes: var writes } && HasNote(writes))
                Read(writes[^2].Value, changes ??= []);
        }
        return changes?.ToArray();
    }

    public static bool HasNote(IReadOnlyList<RowWrite> writes) =>
        writes is [.., _, { Kind: RowWriteKind.Delete } last] && last.Key.SequenceEqual(RowKeys.ChangeNote);

    private static ListedChange WithoutVersion(ListedChange change) =>
        change with { Entry = (ChangeEntry.ReadAll(change.Entry)![0] with { Version = 0 }).Encode() };

    private static void Read(ReadOnlyMemory<byte> note, List<ListedChange> changes)
    {
        var reader = new FieldReader(note);
        for (var left = reader.Items(); left > 0; left--) changes.Add(new ListedChange(reader.Bucket(), reader.Bytes()));
        Invariant.Check(reader.IsDone, "a chosen batch is intact");
    }
}
