using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace KvStore.Http.Api.Metrics;

/// <summary>
/// Collects a meter provider's metrics on demand. The provider owns it, through <see cref="Reader"/>. Thread-safe.
/// <para>Invariant: metrics are read only under the lock, because the next collection overwrites them.</para>
/// </summary>
internal sealed class MetricsScraper : BaseExporter<Metric>
{
    /// <summary>The time for which a collection is reused, so that frequent scrapes do not read every gauge again.</summary>
    public static readonly TimeSpan CacheTime = TimeSpan.FromMilliseconds(300);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly List<Metric> _metrics = [];
    private long? _collectedAt;

    public MetricsScraper(TimeProvider time)
    {
        _time = time;
        Reader = new BaseExportingMetricReader(this);
    }

    /// <summary>The reader to add to the meter provider.</summary>
    public MetricReader Reader { get; }

    /// <summary>Returns the text of all metrics.</summary>
    public string Scrape(bool isOpenMetrics)
    {
        lock (_lock)
        {
            var isFresh = _collectedAt is { } collectedAt && _time.GetElapsedTime(collectedAt) < CacheTime;
            if (!isFresh)
            {
                _metrics.Clear();
                Reader.Collect();
                _collectedAt = _time.GetTimestamp();
            }
            return new PrometheusWriter(isOpenMetrics).Write(ParentProvider.GetResource(), _metrics);
        }
    }

    public override ExportResult Export(in Batch<Metric> batch)
    {
        // The provider also collects when it shuts down. No scrape waits for that.
        if (!_lock.IsHeldByCurrentThread) return ExportResult.Success;
        foreach (var metric in batch) _metrics.Add(metric);
        return ExportResult.Success;
    }
}
