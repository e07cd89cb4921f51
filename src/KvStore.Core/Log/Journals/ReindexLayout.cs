using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Journals;

/// <summary>Asks the partition of a journal's marker what a <see cref="JournalReindex"/> needs to know, or answers.</summary>
/// <param name="Bucket">The journal's bucket.</param>
/// <param name="Asker">The partition that asks.</param>
/// <param name="IndexesAll">The answer, which is true if the marker is lost; null in the question.</param>
internal sealed record ReindexLayout(BucketName Bucket, PartitionId Asker, bool? IndexesAll) : DeferredChange
{
    public static ReindexLayout Read(ref FieldReader reader) =>
        new(reader.Bucket(), reader.Partition(), reader.Flag() ? reader.Flag() : null);

    public override void Apply(BatchContext batch)
    {
        if (batch.Keys.In(Bucket) is not { } keys) return;
        if (IndexesAll is null)
        {
            var layout = JournalLayout.Parse(keys[JournalLayout.MarkerKey].Value.Bytes.Span);
            batch.Outbox.Add(Asker, this with { IndexesAll = layout?.IndexesAll ?? true });
        }
        else if (JournalReindex.Of(batch, keys.Rows) is { } reindex)
            (reindex with { IndexesAll = IndexesAll }).Store(batch, keys.Rows);
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Count((int)Kind.ReindexLayout);
        fields.Bucket(Bucket);
        fields.Count(Asker.Value);
        fields.Flag(IndexesAll is not null);
        if (IndexesAll is { } indexesAll) fields.Flag(indexesAll);
    }
}
