using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Writes the contents of each key (docs/internals/export-and-import.md#export). It takes them from pages of states where it can.
/// Otherwise it lists the bucket in token order, and reads each key. Ring changes affect neither order.
/// </summary>
internal sealed class Export(
    ClusterReader cluster, IReadOnlyList<BucketDefinition> buckets, IExportOutput output, IProgressLine progress)
{
    private ExportPosition _place = output.Start;

    /// <summary>The estimated size of the next key: a decaying maximum of recent sizes.</summary>
    private long _expectedBytes;
    private RateLimit? _pace;

    /// <summary>
    /// The empty buckets to skip. They keep their index, because they may have keys when the export is resumed.
    /// </summary>
    public IReadOnlySet<BucketName> PassedOver { get; init; } = new HashSet<BucketName>();

    /// <summary>Whether the cluster serves pages of a bucket to this account.</summary>
    public Func<BucketDefinition, bool> HasPages { get; init; } = _ => false;

    /// <summary>Receives the message for each key that is left out.</summary>
    public Action<string> OnLeftOut { get; init; } = _ => { };

    public async Task<ExportPosition> Run(KeySelection filter, int? rate, CancellationToken cancelled)
    {
        using var pace = RateLimit.Of(rate);
        _pace = pace;
        var reads = new RequestWindow<KeyRows>(WindowSize.OfKeys, Take);
        while (_place.Bucket < buckets.Count)
        {
            var bucket = buckets[_place.Bucket];
            _expectedBytes = 1 << 20;
            if (!PassedOver.Contains(bucket.Name))
            {
                // A resumed bucket keeps its order, or keys would be lost and repeated.
                var isPaged = _place.After is not null || (_place.Position == 0 && HasPages(bucket));
                if (isPaged) await CopyPages(bucket, filter, reads, cancelled);
                else await ReadEachKey(bucket, filter, reads, cancelled);
            }
            await reads.Finish();
            _place = _place with { Bucket = _place.Bucket + 1, Position = 0, After = null };
        }
        output.Finish(_place);
        return _place;
    }

    private async Task CopyPages(
        BucketDefinition bucket, KeySelection filter, RequestWindow<KeyRows> reads, CancellationToken cancelled)
    {
        var isPaced = _pace is not null;
        var scan = await cluster.Scan(bucket, filter.NodePattern());
        await foreach (var page in scan.Pages(_place.After))
        {
            Key previous = default;
            foreach (var stored in page.Keys)
            {
                if (!filter.Takes(stored.Key)) continue;
                var rows = cluster.Rows(bucket, stored);

                // A cursor costs more than a row, so most keys have none.
                var cursor = previous.IsNone || isPaced || rows is null ? scan.CursorAfter(previous) : null;
                previous = stored.Key;
                if (rows is null) await StartRead(reads, bucket, stored.Key, new KeyRows(Position: 0, cursor), cancelled);
                else await AddRows(reads, stored.State.Length, new KeyRows(Position: 0, cursor) { Rows = rows }, cancelled);
                if (isPaced) ShowProgress(bucket);
            }
            ShowProgress(bucket);
        }
    }

    private async Task ReadEachKey(
        BucketDefinition bucket, KeySelection filter, RequestWindow<KeyRows> reads, CancellationToken cancelled)
    {
        await foreach (var key in cluster.Keys(bucket.Name, new ScanPosition(_place.Position)))
        {
            var place = new KeyRows(ScanPosition.Of(bucket.TokenOf(key)).Value, Cursor: null);
            if (filter.Takes(key)) await StartRead(reads, bucket, key, place, cancelled);
            ShowProgress(bucket);
        }
    }

    private async Task StartRead(
        RequestWindow<KeyRows> reads, BucketDefinition bucket, Key key, KeyRows place, CancellationToken cancelled)
    {
        var bytes = _expectedBytes;
        await WaitForRate(cancelled);
        await reads.WaitForRoom(bytes);
        reads.Add(bytes, Read());

        async Task<KeyRows> Read() => place with { Rows = await cluster.Rows(bucket, key), WasRead = true };
    }

    private async Task AddRows(RequestWindow<KeyRows> reads, long bytes, KeyRows rows, CancellationToken cancelled)
    {
        await WaitForRate(cancelled);
        await reads.AddResult(bytes, rows);
    }

    private Task WaitForRate(CancellationToken cancelled) => _pace?.Wait(1, cancelled) ?? Task.CompletedTask;

    private void ShowProgress(BucketDefinition bucket)
    {
        if (!progress.IsDue) return;
        progress.Show(
            $"exporting: {_place.Keys:N0} keys, bucket {bucket.Name} ({Among(_place.Bucket + 1)} of {Among(buckets.Count)})");
    }

    private int Among(int first) => buckets.Take(first).Count(bucket => !PassedOver.Contains(bucket.Name));

    private async Task Take(KeyRows key)
    {
        // Several keys may share a position, and a resumed listing starts at the first of them.
        if (key.Position != _place.Position || key.Cursor is not null)
        {
            _place = _place with { Position = key.Position, After = key.Cursor };
            output.Reach(_place);
        }
        try
        {
            await WriteRows(key);
        }
        catch (KeyKeepsChangingException changing)
        {
            _place = _place with { LeftOut = _place.LeftOut + 1 };
            OnLeftOut(changing.Message);
        }
    }

    private async Task WriteRows(KeyRows key)
    {
        var values = 0L;
        var bytes = 0L;
        var hasDefaultTtl = buckets[_place.Bucket].DefaultTtl is not null;
        await foreach (var row in key.Rows)
        {
            // An import would give the default time to live to a row that says nothing about its expiry.
            output.Write(hasDefaultTtl && row.ExpiresAt == 0 ? row with { IsPermanent = true } : row);
            if (row.HasIdempotenceState) _place = _place with { IdempotentStreams = _place.IdempotentStreams + 1 };
            values += row.Values;
            bytes += row.Bytes;
            if (row.Sibling > 1 && progress.IsDue)
                progress.Show($"exporting: {_place.Keys:N0} keys, {_place.Rows + values:N0} values");
        }
        _place = _place with { Keys = _place.Keys + Math.Sign(values), Rows = _place.Rows + values };
        if (key.WasRead)
            _expectedBytes = Math.Max(_expectedBytes - _expectedBytes / 32, Math.Min(bytes, WindowSize.OfKeys.Weight));
    }

    /// <summary>The rows of a key, and the place from which a resumed export would begin with that key.</summary>
    /// <param name="Position">The place in a listing.</param>
    /// <param name="Cursor">The place in a <see cref="PagedScan"/>, if it may be saved.</param>
    private readonly record struct KeyRows(ulong Position, string? Cursor)
    {
        public IAsyncEnumerable<FileRow> Rows { get; init; } = AsyncEnumerable.Empty<FileRow>();

        public bool WasRead { get; init; }
    }
}
