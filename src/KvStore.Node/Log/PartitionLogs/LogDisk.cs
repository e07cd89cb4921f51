using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Memory;
using KvStore.Storage;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// One session of a log with the storage actor: it turns stores into engine writes, and counts their completions in order. Owned
/// by a <see cref="LogDriver"/>, which starts a new session whenever it opens its log.
/// </summary>
internal sealed class LogDisk(LogContext context, StorageOutbox storage, PartitionId partition, IActorRef self)
{
    /// <summary>
    /// The maximum number of batches to delete individually. A range delete slows every later read of the engine.
    /// </summary>
    private const int FewBatches = 64;

    private const int KeyBufferBytes = 256;

    private readonly HashSet<long> _completedEarly = [];
    private long _generation;
    private long _issued;
    private long _completed;

    public IActorRef Self => self;

    public PartitionId Partition => partition;

    public LogKeys Keys { get; } = new(partition);

    public long WriterId { get; } = context.Disk.NextLife();

    /// <summary>Reads the rows without blocking.</summary>
    public StoredLog Cached => field ??= new StoredLog(context.Disk.Store, Keys) { MayBlock = false };

    /// <summary>Waits for the writes of earlier sessions. The storage actor's reply goes to <see cref="OnSettled"/>.</summary>
    public void Begin() => storage.Add(new StorageProtocol.Settle(self, WriterId));

    public void OnSettled(StorageProtocol.Settled settled)
    {
        _generation = settled.Generation;
        Run(new LogJob.Open(this, new RowTally(context.Options.Extension)));
    }

    public void Run(LogJob job) => storage.Add(job);

    /// <summary>The log has decided whether a full disk may take the store.</summary>
    public void Store(LogEffect.Store store)
    {
        var ticket = new StorageProtocol.WriteTicket(self, WriterId, _generation, ++_issued);
        var outbox = BytesOf(store.Changes) <= StorageOutbox.MaxCommitBytes ? storage : null;
        var writes = new Writes(outbox?.Begin(_generation), outbox is null ? [] : null);
        Span<byte> buffer = stackalloc byte[KeyBufferBytes];
        for (var i = 0; i < store.Changes.Count; i++) Add(store.Changes[i], writes, buffer);
        writes.Add(new(Keys.State, store.State?.Encode()));
        var changes = ChangeNote.In(store);
        if (outbox is not null) outbox.End(ticket, store.Synced, changes);
        else storage.Add(new StorageProtocol.Commit(ticket, writes.Listed!, store.Synced)
        {
            UsesReserve = true,
            Changes = changes,
        });
    }

    /// <summary>
    /// Returns the number of stores that have completed with this one. A store without a sync may be reported before an earlier
    /// one.
    /// </summary>
    public int OnCommitted(long tag)
    {
        if (tag != _completed + 1)
        {
            _completedEarly.Add(tag);
            return 0;
        }
        _completed++;
        while (_completedEarly.Remove(_completed + 1)) _completed++;
        return (int)(_completed - tag + 1);
    }

    private static long BytesOf(IReadOnlyList<LogChange> changes)
    {
        var bytes = 0L;
        for (var i = 0; i < changes.Count; i++)
        {
            var change = changes[i];
            if (change is LogChange.PutBatch put) bytes += put.Batch.Encoded.Length;
            if (change is not LogChange.WriteRows { Writes: var rows }) continue;
            for (var row = rows.Count - 1; row >= 0; row--) bytes += rows[row].Bytes;
        }
        return bytes;
    }

    private void Add(LogChange change, Writes writes, Span<byte> buffer)
    {
        switch (change)
        {
            case LogChange.WriteRows rows:
                for (var i = 0; i < rows.Writes.Count; i++)
                {
                    var row = rows.Writes[i];
                    var size = Math.Max(row.Value.Length, StrongRecord.OmittedBytesIn(row.Value));
                    if (size >= LargeValues.MinBytes && BucketRows.KeyOfRecord(row.Key) is { } large)
                        context.Disk.LargeValues.Record(large, size);
                    if (row.Kind != RowWriteKind.Put || writes.Encoded is null) writes.Add(WriteOf(row));
                    else writes.Encoded.Put(Keys.RowIn(buffer, row.Key), row.Value.Span);
                }
                break;
            case LogChange.PutBatch put:
                writes.Add(new(Keys.Batch(put.Slot), put.Batch.Encoded));
                break;
            case LogChange.DeleteBatches old when old.Last - old.First >= FewBatches:
                writes.Add(new(Keys.Batch(old.First), Value: null, Keys.Batch(old.Last + 1)));
                break;
            case LogChange.DeleteBatches old:
                for (var slot = old.First; slot <= old.Last; slot++) writes.Add(new(Keys.Batch(slot), Value: null));
                break;
            default:
                throw new UnreachableException();
        }
    }

    private StorageProtocol.DataWrite WriteOf(RowWrite write) => write.Kind switch
    {
        RowWriteKind.Put => new(Keys.Row(write.Key), write.Value),
        RowWriteKind.Delete => new(Keys.Row(write.Key), Value: null),
        _ => new(Keys.Row(write.Key), Value: null, Keys.Row(write.Value.Span)),
    };

    /// <summary>The records of a store: encoded in the shard's group or, if they are large, listed.</summary>
    private readonly record struct Writes(WriteBatch? Encoded, List<StorageProtocol.DataWrite>? Listed)
    {
        public void Add(StorageProtocol.DataWrite write)
        {
            if (Encoded is null) Listed!.Add(write);
            else write.AddTo(Encoded);
        }
    }
}
