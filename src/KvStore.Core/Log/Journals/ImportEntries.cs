using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>Lists imported events in indexes, at the offsets that the entries name. Running it again changes nothing.</summary>
/// <param name="PartitionKey">One of the indexes. All must be in its partition.</param>
/// <param name="Indexes">The entries for each index.</param>
internal sealed record ImportEntries(BucketKey PartitionKey, IReadOnlyList<(Key Index, List<IndexEntry> Entries)> Indexes)
    : SortedRequest(PartitionKey)
{
    public override bool IsRead => false;

    public static ImportEntries Read(ref FieldReader reader)
    {
        var partitionKey = ReadPartitionKey(ref reader);
        var count = 0;
        var indexes = new (Key, List<IndexEntry>)[ReadCount(ref reader)];
        for (var i = 0; i < indexes.Length && reader.IsValid; i++)
        {
            var index = reader.Key();
            var entries = IndexChunk.Read(ref reader, ImportedEvent.MaxOrdering).Entries;
            reader.Require(JournalKeys.SliceNumberOf(index) is null && (count += entries.Count) <= MaxRows);
            reader.Require(entries.Count > 0 && entries.TrueForAll(entry => entry.Offset > 0));
            indexes[i] = (index, entries);
        }
        return new ImportEntries(partitionKey, indexes);
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        if (Indexes.Any(one => batch.Ring.PartitionOf(PartitionKey with { Key = one.Index }) != batch.Partition))
            return LogResult.NotDone(CommandFailure.StaleRing);
        foreach (var (index, entries) in Indexes)
        {
            var prefix = bucket.Sorted(index, []);
            IndexCounter.Reveal(batch.Rows, bucket.Sorted(index, JournalKeys.Counter));
            for (int start = 0, end; start < entries.Count; start = end)
            {
                var last = ImportedIndexRow.EndOf(entries[start].Offset);
                end = start + 1;
                while (end < entries.Count && ImportedIndexRow.EndOf(entries[end].Offset) == last) end++;
                ImportedIndexRow.Read(batch, prefix, last)?.Add(CollectionsMarshal.AsSpan(entries)[start..end]);
            }
            ImportedIndexRow.RaiseCounter(batch, bucket.Sorted(index, JournalKeys.Counter), entries.Max(entry => entry.Offset));
        }
        return Reply(default) with { Version = 1 };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Count(Indexes.Count);
        foreach (var (index, entries) in Indexes)
        {
            fields.Bytes(index.Span);
            new IndexChunk(IndexChunk.AnySlice, Number: 0, entries).Write(fields, ImportedEvent.MaxOrdering);
        }
    }
}
