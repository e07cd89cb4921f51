using System.Diagnostics.Metrics;

namespace KvStore.Node.PartitionLogs;

/// <summary>The metrics of one node's outboxes, which feed the indexes of tables and event journals. Thread-safe.</summary>
internal sealed class OutboxMetrics
{
    private static readonly Meter Meter = new("KvStore.Outbox");

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "kv.outbox.delivery.duration", "s", "Time until another partition has applied a delivery of index changes, by outcome",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
        });

    private static readonly Counter<long> Delivered =
        Meter.CreateCounter<long>("kv.outbox.delivered", "{change}", "Index changes that other partitions have applied");

    private long _bytes;

    /// <summary>The size of the outboxes of the partitions that this node leads.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public static void OnDelivery(TimeSpan duration, int entries, bool isDone)
    {
        Duration.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("outcome", isDone ? "done" : "failed"));
        if (isDone) Delivered.Add(entries);
    }

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
