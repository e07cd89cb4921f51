using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Comparing;

internal enum Verdict
{
    Differs,
    Repaired,

    /// <summary>It differed at each read, and was written between them.</summary>
    Changing,

    /// <summary>No cluster can store it.</summary>
    Refused,
}

/// <summary>A key that was not equal on both sides.</summary>
internal sealed record Finding(SourceKey Key, BucketName Bucket, Verdict Verdict, string Text);

/// <summary>
/// Compares the keys of Redis with those of a cluster. It scans both at once, and then takes a second look at the keys whose
/// digests differ, because clients may have written them between the two reads. Not thread-safe.
/// </summary>
internal sealed class Comparison(
    RedisKeys redis, KvClient client, Ring ring, KeyMapping mapping, RetryPolicy retries, CancellationToken cancelled)
    : IDisposable
{
    private const int MaxLooks = 4, KeysAtOnce = 256;

    /// <summary>Lets a running import deliver the changes that it had not yet sent.</summary>
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);

    private readonly StoredDigests _cluster =
        new(client, new ClusterReader(client, retries, cancelled) { ReportsPartialKeys = true }, mapping);

    private readonly DigestList _source = new();
    private readonly DigestList _stored = new();

    public required Action<Finding> Report { get; init; }

    public required IProgressLine Progress { get; init; }

    /// <summary>The number of keys on either side.</summary>
    public long Keys { get; private set; }

    /// <summary>Whether the scan has found so few keys in Redis that it may have lost its data.</summary>
    public bool IsSourceShrunk => SourceLoss.IsLikely(before: _stored.Count, now: _source.Count);

    /// <summary>Whether a write of the repair has failed at first, so that it may still take effect.</summary>
    public bool HasDoubts { get; private set; }

    public async Task Scan(IEnumerable<BucketDefinition> buckets)
    {
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        var listing = Task.Factory.StartNew(
            () => ScanSource(failed.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var reading = ScanCluster(buckets);
        var both = Task.WhenAll(listing, reading);
        while (!both.IsCompleted)
        {
            await Task.WhenAny(both, Task.Delay(TimeSpan.FromMilliseconds(100), CancellationToken.None));
            if (reading.IsFaulted) await failed.CancelAsync();
            if (Progress.IsDue) Progress.Show($"reading: {_source.Count:N0} keys of Redis, {_stored.Count:N0} of KvStore");
        }
        await reading;
        await listing;
    }

    /// <summary>Returns the number of keys that a repair would overwrite, and the number that it would delete.</summary>
    public (long Replaced, long Deleted) CountLosses()
    {
        var counts = DigestList.Pair(_source, _stored).Where(static pair => !pair.IsEqual && pair.Stored.Exists)
            .CountBy(static pair => pair.Source.Exists).ToDictionary();
        return (counts.GetValueOrDefault(true), counts.GetValueOrDefault(false));
    }

    /// <summary>Reports the keys that differ in the same way at two looks, and those that keep changing.</summary>
    public async Task Confirm()
    {
        var suspects = Suspects();
        for (var look = 2; look <= MaxLooks; look++)
        {
            List<DigestPair> changing = [];
            foreach (var (index, chunk) in suspects.Chunk(KeysAtOnce).Index())
            {
                if (index == 0) await Task.Delay(BetweenLooks, cancelled);
                changing.AddRange(await LookAgain(chunk));
            }
            suspects = changing;
        }
        foreach (var pair in suspects) Say(pair.Key, Verdict.Changing, "keeps changing, and was not seen equal");
    }

    /// <summary>Gives each key that differed the state that it now has in Redis.</summary>
    public async Task Repair()
    {
        var writer = new StateWriter(client, ring, retries, _ => HasDoubts = true, cancelled);
        foreach (var chunk in Suspects().Chunk(ImportBatches.GroupKeys))
        {
            var stored = chunk.ToDictionary(static pair => pair.Key, static pair => pair.Stored);
            var groups = redis.Read(stored.Keys).Where(read => !ReportIfRefused(read.Key, read.Value.Refusal)).Batches(
                static read => BatchSize.OfOne(StateWriter.BytesOf(read.Value.Value)),
                new BatchSize(ImportBatches.GroupKeys, ImportBatches.GroupBytes));
            foreach (var group in groups)
            {
                await writer.Replace([.. group.Select(read => StateOf(read.Key, read.Value))]);
                foreach (var (key, value) in group)
                {
                    var digest = KeyDigest.Of(value, client.WallMilliseconds);
                    if (digest != stored[key]) Say(key, Verdict.Repaired, digest.DifferenceTo(stored[key]));
                }
            }
            if (Progress.IsDue) Progress.Show($"repairing: {Keys:N0} of {Math.Max(Keys, _source.Count):N0} keys are done");
        }
    }

    public void Dispose()
    {
        _source.Dispose();
        _stored.Dispose();
    }

    private void ScanSource(CancellationToken stop)
    {
        foreach (var page in redis.List(mapping.Takes))
        {
            stop.ThrowIfCancellationRequested();
            var selected = page.Where(key => mapping.BucketOf(key) is not null)
                .Where(key => !ReportIfRefused(key, SourceValue.RefusalOfName(key.Name)));
            foreach (var (key, value) in redis.Read(selected)) _source.Add(key, KeyDigest.Of(value, client.WallMilliseconds));
        }
    }

    private async Task ScanCluster(IEnumerable<BucketDefinition> buckets)
    {
        foreach (var bucket in buckets) await _cluster.AddAll(bucket, _stored);
    }

    private IEnumerable<DigestPair> Suspects()
    {
        foreach (var pair in DigestList.Pair(_source, _stored))
        {
            Keys++;
            if (!pair.IsEqual) yield return pair;
        }
    }

    /// <summary>Reports the lasting differences, and returns the keys that differ in another way than before.</summary>
    private async Task<List<DigestPair>> LookAgain(DigestPair[] suspects)
    {
        var stored = await Task.WhenAll(suspects.Select(pair => _cluster.Read(BucketOf(pair.Key), Key.Create(pair.Key.Name))));
        var source = redis.Read(suspects.Select(static pair => pair.Key)).ToDictionary(
            static read => read.Key, read => (Digest: KeyDigest.Of(read.Value, client.WallMilliseconds), read.Value.Refusal));
        List<DigestPair> changing = [];
        foreach (var (before, digest) in suspects.Zip(stored))
        {
            var now = new DigestPair(before.Key, source[before.Key].Digest, digest);
            if (now.IsEqual || ReportIfRefused(now.Key, source[now.Key].Refusal)) continue;
            if (now != before || digest == KeyDigest.Changing) changing.Add(now);
            else Say(now.Key, Verdict.Differs, now.Source.DifferenceTo(now.Stored));
        }
        return changing;
    }

    private BucketDefinition BucketOf(SourceKey key) => TargetBuckets.ToRead(ring.Buckets, mapping.BucketOf(key)!.Value);

    private WantedState StateOf(SourceKey key, SourceValue value) =>
        new(TargetBuckets.ToWrite(ring.Buckets, BucketOf(key).Name), Key.Create(key.Name), value.Value);

    private bool ReportIfRefused(SourceKey key, string? refusal)
    {
        if (refusal is not null) Say(key, Verdict.Refused, refusal);
        return refusal is not null;
    }

    private void Say(SourceKey key, Verdict verdict, string text) =>
        Report(new Finding(key, mapping.BucketOf(key)!.Value, verdict, text));
}
