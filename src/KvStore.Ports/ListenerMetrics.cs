using System.Diagnostics.Metrics;

namespace KvStore.Ports;

/// <summary>The listeners' metrics, published on the meter <c>KvStore.Doors</c>. Thread-safe.</summary>
internal sealed class ListenerMetrics : IDisposable
{
    private readonly Meter _meter = new("KvStore.Doors");

    public ListenerMetrics()
    {
        Duration = _meter.CreateHistogram(
            "kv.resp.command.duration", "s", "Time from a command's arrival until its reply is written, by command",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries =
                    [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
            });
        Errors = _meter.CreateCounter<long>("kv.resp.errors", "{command}", "Redis commands that returned an error");
        SiblingsHidden = _meter.CreateCounter<long>(
            "kv.resp.siblings_hidden", "{read}", "Plain reads that found concurrent siblings and returned only the latest");
        CrossPartition = _meter.CreateCounter<long>(
            "kv.resp.cross_partition", "{command}", "Redis commands that ran atomically across partitions, by command");
        SlowClients = _meter.CreateCounter<long>(
            "kv.resp.slow_clients", "{connection}", "Connections that were closed because they did not read their messages");
    }

    public Histogram<double> Duration { get; }

    public Counter<long> Errors { get; }

    public Counter<long> SiblingsHidden { get; }

    public Counter<long> CrossPartition { get; }

    public Counter<long> SlowClients { get; }

    /// <summary>Records a command whose reply was written.</summary>
    /// <param name="command">The command's name, or "unknown", so that clients cannot create arbitrary series.</param>
    /// <param name="duration">The time since its arrival; for a command that has blocked, the time until it did.</param>
    /// <param name="isError">Whether the reply is an error.</param>
    public void Answered(string command, TimeSpan duration, bool isError)
    {
        var tag = new KeyValuePair<string, object?>("command", command);
        if (Duration.Enabled) Duration.Record(duration.TotalSeconds, tag);
        if (isError) Errors.Add(1, tag);
    }

    public void Dispose() => _meter.Dispose();
}
