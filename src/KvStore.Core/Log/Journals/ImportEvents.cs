using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>
/// Stores imported events in a slice. The sender then indexes them with <see cref="ImportEntries"/>.
/// <para>Invariants: (1) it adds only events that are neither stored nor deleted, so requests may repeat and overtake each other;
/// (2) after a request of a later run, it changes nothing.</para>
/// </summary>
/// <param name="PartitionKey">The slice.</param>
/// <param name="RunNumber">Increases with each run of the import, and when it is finished.</param>
/// <param name="Entities">What to store.</param>
/// <param name="LastOrdering">When the import is finished, the ordering above which chunks and offsets continue; else 0.</param>
internal sealed record ImportEvents(
    BucketKey PartitionKey, long RunNumber, IReadOnlyList<ImportedEntity> Entities, long LastOrdering = 0)
    : SortedRequest(PartitionKey)
{
    public const byte RunArea = (byte)'i';

    public override bool IsRead => false;

    /// <summary>
    /// A request without entities also counts the partition's rows, so that later ones maintain the totals.
    /// </summary>
    public override bool Scans => Entities.Count == 0;

    public static ImportEvents Read(ref FieldReader reader)
    {
        var slice = ReadPartitionKey(ref reader);
        var run = reader.Count(long.MaxValue);
        var entities = new ImportedEntity[ReadCount(ref reader)];
        for (var i = 0; i < entities.Length; i++) entities[i] = ImportedEntity.Read(ref reader);
        reader.Require(JournalKeys.SliceNumberOf(slice.Key) is not null && entities.Sum(one => one.Cost) <= AppendEvents.MaxCost);
        return new ImportEvents(slice, run, entities, reader.Count(ImportedEvent.MaxOrdering));
    }

    /// <summary>
    /// Returns the number of events that the journal has in the slice's partition, and whether that count is complete. Null if a
    /// later run has begun.
    /// </summary>
    public static (long Events, bool IsCounted)? ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        return reply.IsEmpty ? null : (reader.Count(), reader.Flag());
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        if (batch.Agenda.HasOutbox && batch.Outbox.IsFull) return LogResult.NotDone(CommandFailure.Contention);
        if (Raise(batch, bucket, [RunArea], RunNumber) > RunNumber) return Reply(default);
        var totals = new JournalTotals(batch, bucket);
        var newIds = 0;
        var updates = new IndexUpdates(JournalKeys.SliceNumberOf(PartitionKey.Key)!.Value, indexesAll: false);
        var chunk = Raise(batch, bucket, JournalKeys.Counter, batch.RewindFloor / 16);
        if (Scans) totals.CountPage();
        foreach (var entity in Entities)
        {
            var key = bucket.Sorted(PartitionKey.Key, JournalKeys.Head(entity.Id));
            var exists = batch.Rows.TryGet(key, out var stored);
            var head = exists ? JournalHead.Decode(stored) : default;
            if (exists ? head.IsPurged : PurgeEntity.NumberOf(batch, bucket, PartitionKey.Key, entity.Id) > 0) continue;
            if (!exists)
            {
                if (newIds++ % IndexChunk.MaxEvents == 0) chunk++;
                updates.Add(JournalKeys.PersistenceIds, chunk, new IndexEntry(entity.Id, SequenceNr: 0, Bytes: 0));
                head = head with { FirstChunk = chunk, Generation = 1 };
            }
            batch.Rows.Put(key, Store(batch, bucket, totals, entity, head).Encode());
        }
        Raise(batch, bucket, JournalKeys.Counter, Math.Max(chunk, LastOrdering));
        if (LastOrdering > 0) Raise(batch, bucket, JournalKeys.OffsetFloor, ImportedIndexRow.EndOf(LastOrdering));
        totals.Save();
        updates.Send(batch, bucket, removes: false);
        var reply = new FieldBuffer();
        reply.Count(totals.Counts.Events);
        reply.Flag(totals.Counts.Gaps == 0);
        return Reply(reply.Written) with { Version = 1 };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Count(RunNumber);
        fields.Count(Entities.Count);
        foreach (var entity in Entities) entity.Write(fields);
        fields.Count(LastOrdering);
    }

    private JournalHead Store(
        BatchContext batch, BucketRows bucket, JournalTotals totals, ImportedEntity entity, JournalHead head)
    {
        var deletedTo = head.DeletedTo == head.Highest ? Math.Max(head.DeletedTo, entity.DeletedTo) : head.DeletedTo;
        var highest = head.Highest;
        var bytes = 0;
        foreach (var one in entity.Events) bytes += one.Event.Payload.Length + 12 + 12 * one.Event.Tags.Length;
        // The rows share a buffer, because they live until their batch is applied, and collections would move each.
        var values = new FieldBuffer(bytes);
        var model = bucket.Sorted(PartitionKey.Key, JournalKeys.Event(entity.Id, 0));
        foreach (var (_, ordering, imported) in entity.Events)
        {
            var key = model.AsSpan().ToArray();
            BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(^sizeof(long)), imported.SequenceNr);
            if (imported.SequenceNr <= deletedTo || (imported.SequenceNr <= highest && batch.Rows.TryGet(key, out _))) continue;
            var start = values.Written.Length;
            values.Count(ordering);
            imported.Write(values);
            totals.Add(key, values.Written[start..]);
            highest = Math.Max(highest, imported.SequenceNr);
        }
        return head with { Highest = Math.Max(highest, entity.Highest), DeletedTo = deletedTo };
    }

    private long Raise(BatchContext batch, BucketRows bucket, byte[] sortKey, long least) =>
        ImportedIndexRow.RaiseCounter(batch, bucket.Sorted(PartitionKey.Key, sortKey), least);
}
