using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Changes;

/// <summary>
/// Deletes the oldest records of a change list. The reply is <see cref="Trimmed"/>. A range delete slows the engine's reads, so
/// a list is trimmed in steps of a tenth: from 110 to 100 % of its time, or from 100 to 90 % of its size.
/// <para>Invariant: the last deleted record is replaced by a gap with the same number. A reader that has passed it has lost
/// nothing, and the list still has its end after a restart.</para>
/// </summary>
/// <param name="replyTo">The requester.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="feed">The limits; null if the bucket has no feed any more, which deletes the whole list.</param>
/// <param name="end">The visible end of the list.</param>
/// <param name="now">The node's time, in milliseconds since 1970.</param>
internal sealed class TrimListJob(IActorRef replyTo, BucketName bucket, FeedSettings? feed, ListEnd end, long now)
    : DiskJob(replyTo, default)
{
    private const int StepBytes = 4 << 20;

    /// <summary>The last record that is known to be surplus.</summary>
    private ChangeRecord? _surplus;

    /// <summary>Whether all entries must go, because the disk is full.</summary>
    public bool FreesSpace { get; init; }

    public override bool IsBackground => true;

    private ChangeRecord Everything => new(end.Last, end.Last, now, end.TotalBytes);

    protected override (object Result, long BackgroundBytes) Run(LsmStore store)
    {
        try
        {
            if (_surplus is null && !IsDue(store)) return (Trimmed.Instance, 0);
            if (feed is null || FreesSpace) _surplus = Everything;
            else if (!FindSurplus(store, feed)) return (this, StepBytes);
        }
        catch (StorageException)
        {
            // Readers cannot pass the damage either, and it must not keep the list from being trimmed.
            _surplus = Everything;
        }
        if (_surplus is { } last) Delete(store, last);
        return (Trimmed.Instance, 0);
    }

    private bool IsDue(LsmStore store)
    {
        var records = ChangeRecord.From(store, bucket, first: null, fillsCache: true)
            .TakeWhile(record => record.Number <= end.Last);
        if (feed is null) return records.Any();

        // The first record may be the gap that the last trim has left.
        var first = records.Where((record, index) => index > 0 || !record.Entries.IsEmpty).Take(1).ToList();
        if (first is not [var oldest]) return false;
        return FreesSpace || AgeOf(oldest) > feed.Retention * 1.1 || end.TotalBytes - oldest.TotalBytes > feed.MaxBytes;
    }

    /// <summary>Returns false if the search needs another step.</summary>
    private bool FindSurplus(LsmStore store, FeedSettings limits)
    {
        var first = _surplus is { } known ? ChangeRecord.KeyAfter(bucket, known.Number) : null;
        var bytes = 0L;
        foreach (var record in ChangeRecord.From(store, bucket, first, fillsCache: false))
        {
            var isKept = AgeOf(record) <= limits.Retention && end.TotalBytes - record.TotalBytes <= limits.MaxBytes / 10 * 9;
            if (isKept || record.Number > end.Last) break;
            _surplus = record;
            bytes += ChangeRecord.Overhead + record.Entries.Length;
            if (bytes >= StepBytes) return false;
        }
        return true;
    }

    private TimeSpan AgeOf(ChangeRecord record) => TimeSpan.FromMilliseconds(now - record.WrittenAt);

    private void Delete(LsmStore store, ChangeRecord last)
    {
        var batch = new WriteBatch().DeleteRange(ChangeRecord.PrefixOf(bucket), ChangeRecord.KeyAfter(bucket, last.Number));
        if (feed is not null) (last with { Entries = default, IsGap = true }).AddTo(batch, bucket);
        try
        {
            // After a refusal, the next job tries again.
            _ = store.Write(batch, new WriteOptions { UsesReserve = true, NeverWait = true });
        }
        catch (StorageException)
        {
            // The storage actor meets the same failure, and stops the node.
        }
    }

    public sealed class Trimmed : ILocalMessage
    {
        public static readonly Trimmed Instance = new();
    }
}
