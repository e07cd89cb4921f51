using System.Diagnostics.Metrics;

namespace KvStore.Benchmarks.Journals;

/// <summary>Counts the work of the node in this process, from its metrics. One thread at a time reads it.</summary>
internal sealed class WorkerCounts : IDisposable
{
    /// <summary>A histogram counts its measurements, and an observable counter has its total.</summary>
    public static readonly (string Title, string Metric)[] All =
    [
        ("append requests", "kv.journal.request.duration"),
        ("deliveries to an index", "kv.outbox.delivery.duration"),
        ("messages on links", "kv.links.messages"),
        ("items in those messages", "kv.links.items"),
        ("syncs", "kv.storage.syncs"),
    ];

    private readonly MeterListener _listener = new();
    private readonly long[] _totals = new long[All.Length];

    public WorkerCounts()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            var index = Array.FindIndex(All, count => count.Metric == instrument.Name);
            if (index >= 0) listener.EnableMeasurementEvents(instrument, index);
        };
        _listener.SetMeasurementEventCallback<double>((_, _, _, index) => Interlocked.Increment(ref _totals[(int)index!]));
        _listener.SetMeasurementEventCallback<long>((_, total, _, index) => _totals[(int)index!] = total);
        _listener.Start();
    }

    /// <summary>Returns the totals in the order of <see cref="All"/>.</summary>
    public double[] Read()
    {
        _listener.RecordObservableInstruments();
        return Array.ConvertAll(_totals, total => (double)total);
    }

    public void Dispose() => _listener.Dispose();
}
