using KvStore.Client;
using KvStore.Client.Journals;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Journals;

/// <summary>
/// The journal that an import or an export works on. Requests are repeated while a node restarts, and fail if the bucket is
/// emptied. Thread-safe, except for the marker.
/// </summary>
internal sealed class ClusterJournal(KvClient client, BucketName bucket, TimeSpan timeout, CancellationToken cancelled)
{
    private const int InFlight = 32;

    private readonly RetryPolicy _retries = new(timeout, cancelled);
    private Ring _ring = null!;

    public BucketName Bucket => bucket;

    /// <summary>Available once the marker has been read or written.</summary>
    public JournalReader Reader { get; private set; } = null!;

    public JournalLayout Layout => Reader.Layout;

    public ulong MarkerVersion { get; private set; }

    public IEnumerable<BucketKey> Slices => Enumerable.Range(0, Layout.Slices).Select(Reader.Slice);

    public static TransferAbortedException Superseded() =>
        new("Another import has changed this journal. Run only one at a time.");

    /// <summary>Reads the marker. Returns null if the bucket has no journal.</summary>
    public async Task<JournalLayout?> Open()
    {
        _ring = await client.RequireRing(isFresh: true, cancelled);
        if (_ring.Buckets.Find(bucket) is not { IsStrong: true }) return null;
        var marker = await _retries.Until(() => client.Strong(bucket).GetAsync(JournalLayout.MarkerKey, cancelled), ProblemOf);
        MarkerVersion = marker.Version;
        if (marker.Data is not { } data) return null;
        Reader = JournalLayout.Parse(data.Span) is { Restoring: null } layout
            ? new JournalReader(bucket, layout, Send)
            : throw new TransferAbortedException($"The journal in bucket '{bucket}' is being restored or has an unknown format.");
        return layout;
    }

    public async Task CreateBucket()
    {
        await client.EnsureBucketAsync(bucket.Value, BucketPolicy.Strong, cancelled);
        if (await Open() is not null)
            throw new TransferAbortedException($"Another program has just created a journal in bucket '{bucket}'.");
    }

    /// <summary>Replaces the marker, unless another program has changed it.</summary>
    public async Task Mark(JournalLayout layout)
    {
        var text = layout.Encode();
        var attempts = 0;
        var result = await _retries.Until(
            () =>
            {
                attempts++;
                return client.Strong(bucket).CompareAndSetAsync(JournalLayout.MarkerKey, MarkerVersion, text, cancelled);
            },
            ProblemOf);
        var wasApplied = attempts > 1 && result.Data.GetValueOrDefault().Span.SequenceEqual(text);
        if (!result.IsDone && !wasApplied) throw Superseded();
        MarkerVersion = result.Version;
        Reader = new JournalReader(bucket, layout, Send);
    }

    public PartitionId PartitionOf(Key partitionKey) => _ring.PartitionOf(new BucketKey(bucket, partitionKey));

    public async Task<ReadOnlyMemory<byte>> Send(SortedRequest request)
    {
        request = request with { BucketEpoch = _ring.Buckets.Find(bucket)!.CreatedAt };
        var outcome = await _retries.Until(
            () => client.Send(request, cancelled), one => one.Status == WriteStatus.Done || one.IsRefused ? "" : one.Problem);
        return outcome.Status == WriteStatus.Done ? outcome.Raw : throw new TransferAbortedException(outcome.Problem);
    }

    public Task ForEach<T>(IEnumerable<T> items, Func<T, Task> action) => Parallel.ForEachAsync(
        items, new ParallelOptions { MaxDegreeOfParallelism = InFlight, CancellationToken = cancelled },
        (item, _) => new ValueTask(action(item)));

    /// <summary>Returns the rows of one kind, slice by slice.</summary>
    public async IAsyncEnumerable<Row> Rows(byte area)
    {
        foreach (var slice in Slices)
        {
            for (byte[]? from = [area]; from is not null;)
            {
                var page = await Reader.Range(new ReadRange(slice, from, [(byte)(area + 1)], Descending: false, int.MaxValue));
                foreach (var row in page.Rows) yield return row;
                from = page.HasMore ? [.. page.Rows[^1].Key, 0] : null;
            }
        }
    }

    private static string ProblemOf(StrongResult result) =>
        result.Status is StrongStatus.Done or StrongStatus.Mismatch ? "" : result.Problem;
}
