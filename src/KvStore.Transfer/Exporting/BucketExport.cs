using System.Diagnostics;
using KvStore.Client.Feeds;
using KvStore.Core.Changes;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Exporting;

/// <summary>How far the export of a bucket has come. Times are those of <see cref="Stopwatch.GetTimestamp"/>.</summary>
internal sealed record BucketProgress
{
    public long Sent { get; init; }

    /// <summary>Redis has every write that was acknowledged before this time; 0 until it has first caught up.</summary>
    public long CompleteUpTo { get; init; }

    /// <summary>When that was found out.</summary>
    public long CheckedAt { get; init; }

    /// <summary>When the oldest event arrived that Redis may lack; null if there is none.</summary>
    public long? BehindSince { get; init; }

    /// <summary>
    /// The last key that was written, and when its event arrived. A deletion may be an expiry, so it does not count.
    /// </summary>
    public (Key Key, long At) LastWrite { get; init; }
}

/// <summary>
/// Follows one bucket's change feed into Redis.
/// <para>Invariant: the stored position passes an event only when Redis has confirmed it.</para>
/// </summary>
internal sealed class BucketExport(BucketName bucket, FeedReader reader, EventWriter writer)
{
    private static readonly TimeSpan CommitEvery = TimeSpan.FromSeconds(1);

    private volatile BucketProgress _progress = new();
    private long? _committedAt;

    public BucketName Bucket => bucket;

    /// <summary>Any thread may read it.</summary>
    public BucketProgress Progress => _progress;

    /// <summary>Ends only with an exception.</summary>
    public async Task Run(CancellationToken cancelled)
    {
        using var owned = writer;
        while (true) await Step(cancelled);
    }

    private async Task Step(CancellationToken cancelled)
    {
        var askedAt = Stopwatch.GetTimestamp();
        var page = await reader.Next(cancelled);
        var arrivedAt = Stopwatch.GetTimestamp();
        _progress = _progress with { BehindSince = _progress.BehindSince ?? arrivedAt };
        var applied = await writer.Apply(page.Items);

        // The first position is stored at once. Without it, the next process would begin with a snapshot.
        var isDue = _committedAt is not { } last || Stopwatch.GetElapsedTime(last) >= CommitEvery;
        if (isDue && writer.IsResumable)
        {
            await reader.Commit(page.Position, cancelled);
            _committedAt = Stopwatch.GetTimestamp();
        }

        var progress = _progress with { Sent = _progress.Sent + applied.Count };
        if (applied.FindLast(static item => item.Kind != FeedEventKind.Deleted) is { } written)
            progress = progress with { LastWrite = (written.Key, arrivedAt) };
        _progress = page.IsCurrent
            ? progress with { CompleteUpTo = askedAt, CheckedAt = arrivedAt, BehindSince = null }
            : progress;
    }
}
