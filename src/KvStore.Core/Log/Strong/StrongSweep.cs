using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>
/// Frees the space of a partition's dropped buckets, expired values, old tombstones and old replies, and schedules the next
/// sweep. Its cost follows the rows that are due, and is limited for each batch.
/// </summary>
internal sealed class StrongSweep : IRowFunction
{
    private const int MaxKeys = 256;

    public static readonly StrongSweep Instance = new();

    public bool IsRead => true;

    public bool Scans => true;

    public LogResult Run(BatchContext batch, in CallIdentity call)
    {
        batch.Flush();
        var isAfterDrop = batch.Ring.Buckets.GoneSince(batch.Agenda.SweptAt) is not null;
        batch.Agenda = batch.Agenda with { DueAt = 0, SweptAt = isAfterDrop ? batch.Ring.Epoch : batch.Agenda.SweptAt };
        var rest = RowKeys.Buckets;
        var keysLeft = MaxKeys;
        while (batch.Rows.Scan(rest).FirstOrDefault().Key is { } first)
        {
            var (name, rows) = BucketRows.OwnerOf(first);
            rest = rest with { Begin = rows.End };
            if (batch.Keys.In(BucketName.Create(name)) is { } bucket && bucket.Rows.All.Contains(first))
                keysLeft -= SweepKeys(batch, bucket, keysLeft);
            else batch.Rows.Delete(rows);
        }
        if (batch.Agenda.HasReservations) batch.Keys.Reservations.RemoveVoid();
        SweepReplies(batch);
        JournalReindex.Continue(batch);
        batch.Options.Extension?.Sweep(batch);
        if (keysLeft == 0 || batch.HasReadEnough) batch.Agenda = batch.Agenda with { DueAt = batch.Time.ScheduleTime };
        return LogResult.Done(new DecisionLedger(batch).Sweep());
    }

    /// <summary>Returns the number of keys that it has swept.</summary>
    private static int SweepKeys(BatchContext batch, StrongBucketKeys bucket, int maxKeys)
    {
        var time = batch.Time.ExpiryTime;
        var swept = 0;
        var due = batch.Rows.Scan(bucket.Rows.DueEntries).Select(entry => bucket.Rows.ReadOrdered(entry.Key));
        // Reserved keys are left for a later sweep.
        if (batch.Agenda.HasReservations) batch.SweepBy(time);
        foreach (var (dueAt, name) in due.Where(entry => !bucket.IsReserved(entry.Key)).Take(maxKeys + 1).ToList())
        {
            if ((long)dueAt > time || swept == maxKeys || batch.HasReadEnough)
            {
                batch.SweepBy((long)dueAt);
                break;
            }
            var key = bucket[name];
            if (key.Value.Exists) key.Expire(batch);
            else
            {
                batch.Keys.RaiseFloor(key.Value.Version);
                key.Forget();
            }
            swept++;
        }
        return swept;
    }

    private static void SweepReplies(BatchContext batch)
    {
        var end = RowKeys.Reply(Math.Max(0, batch.Time.ExpiryTime - RecentReplies.WindowMilliseconds), RequestId.None);
        var old = RowKeys.Replies with { End = end };
        // Range deletes slow down the engine's reads, so a few rows are deleted one by one.
        var first = batch.Rows.Scan(old).Select(row => row.Key).Take(MaxKeys).ToList();
        if (first.Count == MaxKeys) batch.Rows.Delete(old);
        else first.ForEach(batch.Rows.Delete);
        if (batch.Rows.Scan(RowKeys.Replies with { Begin = end }).FirstOrDefault().Key is { } next)
            batch.SweepBy(RowKeys.ReadReplyTime(next) + RecentReplies.WindowMilliseconds);
    }
}
