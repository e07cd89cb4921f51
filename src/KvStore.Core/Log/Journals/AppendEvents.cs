using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>
/// Runs the appends and claims of several persistence ids in a slice. Each is atomic and has its own outcome. Running the request
/// again changes nothing, because each head remembers its last write.
/// <para>Invariants: (1) the sequence numbers of an id only increase; (2) after a claim of an id that has a head, no append of
/// another source and no earlier append of the same source is stored. Without a head, the first append wins; (3) an event and its
/// index entries are committed in one batch; (4) a superseded claim changes nothing, and counts as having run just before the
/// claim that superseded it.</para>
/// </summary>
/// <param name="PartitionKey">The slice.</param>
/// <param name="IndexesAll">The journal's <see cref="JournalLayout.IndexesAll"/>.</param>
/// <param name="Writes">The writes, in order.</param>
internal sealed record AppendEvents(BucketKey PartitionKey, bool IndexesAll, IReadOnlyList<JournalWrite> Writes)
    : SortedRequest(PartitionKey)
{
    /// <summary>The limit on the <see cref="JournalWrite.Cost"/> of all writes.</summary>
    public const int MaxCost = 12 << 20;

    public override bool IsRead => false;

    /// <summary>Actors can recover when the disk is full.</summary>
    public override bool MayStoreValue => Writes.Any(write => !write.IsClaim);

    public static AppendEvents Read(ref FieldReader reader)
    {
        var slice = ReadPartitionKey(ref reader);
        var indexesAll = reader.Flag();
        var writes = new JournalWrite[ReadCount(ref reader)];
        for (var i = 0; i < writes.Length; i++) writes[i] = JournalWrite.Read(ref reader);
        reader.Require(JournalKeys.SliceNumberOf(slice.Key) is not null && writes.Sum(write => write.Cost) <= MaxCost);
        return new AppendEvents(slice, indexesAll, writes);
    }

    /// <summary>Returns the outcome of each write, and the highest sequence number of its id afterwards.</summary>
    public static (AppendOutcome Outcome, long Highest)[] ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var outcomes = new (AppendOutcome, long)[reader.Items()];
        for (var i = 0; i < outcomes.Length; i++) outcomes[i] = ((AppendOutcome)reader.Count(), reader.Count(long.MaxValue));
        return outcomes;
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var slice = new SliceWriter(batch, bucket, PartitionKey.Key, IndexesAll);
        var reply = new FieldBuffer();
        reply.Count(Writes.Count);
        foreach (var write in Writes)
        {
            var (outcome, highest) = slice.Run(write);
            reply.Count((int)outcome);
            reply.Count(highest);
        }
        return Reply(reply.Written) with { Version = 1, Hold = slice.Finish() };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Flag(IndexesAll);
        fields.Count(Writes.Count);
        foreach (var write in Writes) write.Write(fields);
    }

    private sealed class SliceWriter(BatchContext batch, BucketRows bucket, Key slice, bool indexesAll)
    {
        private readonly IndexUpdates _updates = new(JournalKeys.SliceNumberOf(slice)!.Value, indexesAll);
        private readonly bool _isOutboxFull = batch.Agenda.HasOutbox && batch.Outbox.IsFull;
        private readonly JournalTotals _totals = new(batch, bucket);
        private readonly JournalReindex? _reindex = JournalReindex.Of(batch, bucket);
        private readonly long _floor = JournalHead.FloorOf(batch);

        private long? _chunk;
        private int _entries;

        public (AppendOutcome, long Highest) Run(JournalWrite write)
        {
            var key = bucket.Sorted(slice, JournalKeys.Head(write.Id));
            var isListed = batch.Rows.TryGet(key, out var stored);
            var storedAt = isListed ? key : bucket.Sorted(slice, JournalKeys.Tombstone(write.Id));
            var exists = isListed || batch.Rows.TryGet(storedAt, out stored);
            var head = exists ? JournalHead.Decode(stored) : default;
            if (head.IsPurged && (isListed || !write.IsClaim)) return (AppendOutcome.Purged, head.Highest);
            var isOwner = head.LastWrite.Source == write.WriteId.Source;
            if (exists && head.LastWrite == write.WriteId) return (AppendOutcome.Done, head.Highest);
            if (isOwner && write.WriteId.Number < head.LastWrite.Number) return (AppendOutcome.Fenced, head.Highest);
            if (write.IsClaim)
            {
                if (write.IsSupersededBy(head)) return (AppendOutcome.Superseded, head.Highest);
                // An id without a head gets none, or every lookup of an unknown entity would take space for ever.
                head = head with { LastWrite = write.WriteId, Generation = GenerationAfter(head) };
                if (exists) batch.Rows.Put(storedAt, head.Encode());
                return (AppendOutcome.Done, head.Highest);
            }
            if (exists && !head.Admits(write.WriteId.Source, batch)) return (AppendOutcome.Fenced, head.Highest);
            if (write.First <= head.Highest) return (AppendOutcome.Conflict, head.Highest);
            if (_isOutboxFull) return (AppendOutcome.IndexBehind, head.Highest);
            if (!isListed)
            {
                head = head with { FirstChunk = NextEntry(), Generation = GenerationAfter(head) };
                if (_reindex?.WillReach(key) != true)
                    _updates.Add(JournalKeys.PersistenceIds, head.FirstChunk, new IndexEntry(write.Id, SequenceNr: 0, Bytes: 0));
            }
            foreach (var appended in write.Events) Store(write.Id, appended);
            batch.Rows.Put(key, (head with { Highest = write.Last, LastWrite = write.WriteId }).Encode());
            return (AppendOutcome.Done, write.Last);
        }

        public ReplyHold? Finish()
        {
            if (_chunk is { } last) batch.Rows.Put(bucket.Sorted(slice, JournalKeys.Counter), JournalKeys.EncodeCounter(last));
            _totals.Save();
            return _updates.Send(batch, bucket, removes: false);
        }

        private long GenerationAfter(JournalHead head) => Math.Max(head.Generation, _floor) + 1;

        private void Store(Key id, JournalEvent appended)
        {
            var chunk = NextEntry();
            var value = appended.Encode(chunk);
            var key = bucket.Sorted(slice, JournalKeys.Event(id, appended.SequenceNr));
            _totals.Add(key, value);
            if (_reindex?.WillReach(key) != true) _updates.AddEvent(chunk, id, appended, value.Length);
        }

        /// <summary>Returns the number of the chunk that takes the next entry.</summary>
        private long NextEntry()
        {
            _chunk ??= JournalKeys.ReadCounter(
                batch.Rows.TryGet(bucket.Sorted(slice, JournalKeys.Counter), out var counter) ? counter : default);
            if (_entries++ % IndexChunk.MaxEvents == 0) _chunk = Math.Max(_chunk.Value, _floor) + 1;
            return _chunk.Value;
        }
    }
}

/// <summary>The values are part of the wire format. Only <see cref="Done"/> has changed anything.</summary>
internal enum AppendOutcome
{
    Done = 0,

    /// <summary>The id has been claimed or written by another source, or by a later write of this one.</summary>
    Fenced = 1,

    /// <summary>A sequence number has already been used.</summary>
    Conflict = 2,

    /// <summary>The outbox is full, because an index has been unavailable for a long time.</summary>
    IndexBehind = 3,

    /// <summary>Another source has already begun the generation that a claim names.</summary>
    Superseded = 4,

    /// <summary>The id has been purged since its last claim, or its purge is unfinished.</summary>
    Purged = 5,
}
