using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>Reads the keys that expire within a period from the due indexes of a node's partitions. Runs on a scanner.</summary>
/// <param name="replyTo">Receives the <see cref="Result"/>.</param>
/// <param name="ring">The ring.</param>
/// <param name="self">This node.</param>
/// <param name="after">The start of the period, exclusive, in milliseconds since 1970 (UTC).</param>
/// <param name="until">Its end.</param>
internal sealed class ExpiryScan(IActorRef replyTo, Ring ring, NodeId self, long after, long until)
    : DiskJob(replyTo, new PartitionId(0))
{
    private readonly List<StoredVersion> _found = [];

    private bool IsFull => _found.Count >= ExpirySchedule.MaxKeys;

    protected override (object, long) Run(LsmStore store)
    {
        var strong = ring.Buckets.Definitions.Concat(ring.Buckets.Implicit)
            .Where(bucket => bucket is { IsStrong: true, Name.IsReserved: false })
            .Select(bucket => new BucketRows(bucket)).ToList();
        var isComplete = true;
        foreach (var partition in ring.PartitionsOf(self, ring.Replicas))
        {
            try
            {
                ReadStates(store, partition);
                foreach (var rows in strong) ReadRecords(new StoredLog(store, new LogKeys(partition)), rows);
            }
            catch (Exception failure) when (failure is StorageException or RowsUnavailableException)
            {
                isComplete = false;
            }
        }
        return (new Result(_found, until, isComplete && !IsFull), 0);
    }

    private void ReadStates(LsmStore store, PartitionId partition)
    {
        var first = DueKey.SecondOf(after + 1);
        var last = DueKey.SecondOf(until);
        using var index = store.NewIterator(new IterateOptions { Prefix = DataKeys.DueIndex(partition) });
        index.SeekToFirst();
        while (index.Valid && !IsFull)
        {
            if (!DataKeys.TryReadDue(index.Key, out var entry)) index.Next();
            else if (entry.Second < first) index.Seek(DataKeys.DueOf(partition, entry.Key.Bucket, first).Begin);
            else if (entry.Second > last) index.Seek(DataKeys.DueOf(partition, entry.Key.Bucket).End);
            else
            {
                if (store.Get(DataKeys.State(partition, entry.Key)) is { } bytes && SiblingSetCodec.TryRead(bytes, out var state))
                    Add(StoredVersion.Of(entry.Key, state));
                index.Next();
            }
        }
    }

    private void ReadRecords(StoredLog log, BucketRows rows)
    {
        foreach (var entry in log.Scan(new RowRange(rows.DueBy(after).End, rows.DueBy(until).End)).TakeWhile(_ => !IsFull))
        {
            var record = rows.Record(rows.ReadOrdered(entry.Key).Key);
            if (log.TryGet(record, out var value) && RowVersion.Of(record, value) is { } state) Add(state);
        }
    }

    private void Add(StoredVersion state)
    {
        if (state.ExpiresAt > after && state.ExpiresAt <= until) _found.Add(state);
    }

    /// <param name="Keys">The keys that were found.</param>
    /// <param name="Until">The end of the period.</param>
    /// <param name="IsComplete">False if there were too many, or some could not be read.</param>
    public sealed record Result(List<StoredVersion> Keys, long Until, bool IsComplete) : ILocalMessage;
}
