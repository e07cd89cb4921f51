using KvStore.Core.Buckets;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// The tables' rows as one batch of a partition sees them. A fragment that many calls use is decoded and encoded once. Owned by
/// its <see cref="BatchContext"/>, and valid until that is flushed.
/// </summary>
internal sealed class TableBatch : IBatchCache
{
    /// <summary>Range deletes slow down the engine's reads, so up to this many rows are deleted one by one.</summary>
    private const int FewRows = 256;

    private const int FewBytes = 256 << 10;

    /// <summary>A batch of this size deletes only ranges, because one delivery may delete thousands of tables.</summary>
    private const int LargeBatchBytes = 4 << 20;

    private readonly Dictionary<ulong, Fragment> _fragments = [];
    private SenderReplies? _replies;
    private Receipts? _receipts;

    private TableBatch(BatchContext batch, TableRowKeys keys)
    {
        Batch = batch;
        Keys = keys;
    }

    public BatchContext Batch { get; }

    public TableRowKeys Keys { get; }

    public RowDraft Rows => Batch.Rows;

    /// <summary>The leader's time, in milliseconds since 1970 (UTC).</summary>
    public long Now => Batch.Time.WallMilliseconds;

    /// <summary>The time from which a row is retained. Unlike <see cref="Now"/>, one slow clock cannot set it back.</summary>
    public long RecordTime => Batch.Time.RecordTime;

    /// <inheritdoc cref="ReplicaTime.ScheduleTime"/>
    public long ScheduleTime => Batch.Time.ScheduleTime;

    public SenderReplies Replies => _replies ??= new SenderReplies(this);

    public Receipts Receipts => _receipts ??= new Receipts(this);

    /// <summary>Returns null if the batch's ring does not have the tables' bucket.</summary>
    public static TableBatch? Of(BatchContext batch) => (TableBatch?)(batch.Cache ??=
        batch.Ring.Buckets.Find(TableBucket.Name) is { } bucket
            ? new TableBatch(batch, new TableRowKeys(new BucketRows(bucket)))
            : null);

    public Fragment FragmentOf(ulong table) =>
        _fragments.TryGetValue(table, out var known) ? known : _fragments[table] = new Fragment(this, table);

    /// <summary>Holds a reply until some partitions have applied all that the outbox has for them, or else fails it.</summary>
    public ReplyHold? UntilApplied(IEnumerable<PartitionId> partitions) =>
        Batch.Outbox.Newest.IntersectBy(partitions, mark => mark.Destination).ToList() is [_, ..] marks
            ? new ReplyHold.UntilDelivered(marks, IsRequired: true)
            : null;

    /// <summary>Deletes all that the partition has of a table.</summary>
    public void Drop(ulong table)
    {
        FragmentOf(table).Reschedule(time: null);
        _fragments.Remove(table);
        DeleteRows(Keys.Fragment(table));
    }

    public void DeleteRows(RowRange range)
    {
        var keys = new List<byte[]>();
        var bytes = 0L;
        var isRange = false;
        foreach (var row in Rows.Scan(range))
        {
            keys.Add(row.Key);
            bytes += row.Key.Length + row.Value.Length;
            isRange = keys.Count > FewRows || bytes > FewBytes || Rows.Bytes > LargeBatchBytes;
            if (isRange) break;
        }
        Batch.BytesRead += bytes;
        if (isRange) Rows.Delete(range);
        else keys.ForEach(Rows.Delete);
    }

    public void Flush()
    {
        foreach (var fragment in _fragments.Values) fragment.Flush();
        _replies?.Flush();
        _receipts?.Flush();
    }
}
