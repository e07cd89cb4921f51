using KvStore.Cli.Output;
using KvStore.Cli.Rows;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Cli.Exports;

/// <summary>Scans buckets in token order, which ring changes do not affect, and writes the contents of each key.</summary>
internal sealed class Export(
    ClusterReader cluster, IReadOnlyList<BucketDefinition> buckets, IExportOutput output, ProgressLine progress)
{
    private ExportPosition _place = output.Start;

    /// <summary>The estimated size of the next key: a decaying maximum of recent sizes.</summary>
    private long _expectedBytes;

    /// <summary>
    /// The empty buckets to skip. They keep their index, because they may have keys when the export is resumed.
    /// </summary>
    public IReadOnlySet<BucketName> PassedOver { get; init; } = new HashSet<BucketName>();

    public async Task<ExportPosition> Run(KeySelection filter, int? rate, CancellationToken cancelled)
    {
        var reads = new RequestWindow<(ScanPosition Position, IAsyncEnumerable<FileRow> Rows)>(
            rate, read => Take(read.Position, read.Rows));
        while (_place.Bucket < buckets.Count)
        {
            var bucket = buckets[_place.Bucket];
            _expectedBytes = 1 << 20;
            var keys = PassedOver.Contains(bucket.Name)
                ? AsyncEnumerable.Empty<Key>()
                : cluster.Keys(bucket.Name, new ScanPosition(_place.Position));
            await foreach (var key in keys)
            {
                var position = ScanPosition.Of(bucket.TokenOf(key));
                if (filter.Takes(key))
                    await reads.Start(_expectedBytes, async () => (position, await cluster.Rows(bucket, key)), cancelled);
                if (progress.IsDue)
                    progress.Show(
                        $"exporting: {_place.Keys:N0} keys, bucket {bucket.Name} ({Among(_place.Bucket + 1)} of "
                        + $"{Among(buckets.Count)})");
            }
            await reads.Finish();
            _place = _place with { Bucket = _place.Bucket + 1, Position = 0 };
        }
        output.Finish(_place);
        return _place;
    }

    private int Among(int first) => buckets.Take(first).Count(bucket => !PassedOver.Contains(bucket.Name));

    private async Task Take(ScanPosition position, IAsyncEnumerable<FileRow> rows)
    {
        // Several keys may share a position, and a resumed listing starts at the first of them.
        if (position.Value != _place.Position) output.Reach(_place = _place with { Position = position.Value });
        var (values, bytes) = (0L, 0L);
        await foreach (var row in rows)
        {
            output.Write(row);
            (values, bytes) = (values + row.Values, bytes + row.Bytes);
            if (row.Sibling > 1 && progress.IsDue)
                progress.Show($"exporting: {_place.Keys:N0} keys, {_place.Rows + values:N0} values");
        }
        _place = _place with { Keys = _place.Keys + Math.Sign(values), Rows = _place.Rows + values };
        _expectedBytes = Math.Max(_expectedBytes - _expectedBytes / 32, Math.Min(bytes, RequestWindow<FileRow>.MaxBytes));
    }
}
