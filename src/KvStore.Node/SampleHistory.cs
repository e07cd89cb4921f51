using System.Collections.Immutable;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Node;

/// <summary>
/// A node's own samples of the last hour. A sample is the difference between two readings of counters that the node keeps anyway,
/// so a request does no work for it. Thread-safe.
/// <para>Invariants: (1) the times of the samples are increasing multiples of <see cref="IntervalMilliseconds"/>; (2) they span
/// less than <see cref="KeptMilliseconds"/>, so there are at most <see cref="MaxSamples"/>.</para>
/// </summary>
internal sealed class SampleHistory
{
    public const long IntervalMilliseconds = 10_000, KeptMilliseconds = MaxSamples * IntervalMilliseconds;

    private readonly Lock _gate = new();
    private readonly List<HistorySample> _samples = [];
    private Reading? _last;

    /// <summary>Adds a sample if a new interval has begun since the last reading.</summary>
    /// <param name="now">The time, in milliseconds since 1970.</param>
    /// <param name="monotonic">A monotonic clock in milliseconds, so that a step of the wall clock distorts no rate.</param>
    /// <param name="requests">The totals of the requests.</param>
    /// <param name="process">The total processor time, and the current memory.</param>
    public void Record(long now, long monotonic, RequestFigures requests, ProcessFigures process)
    {
        var reading = new Reading(now - (now % IntervalMilliseconds), monotonic, requests, process);
        lock (_gate)
        {
            if (reading.At == _last?.At) return;
            // There are later samples only if the clock was set back.
            _samples.RemoveAll(sample => sample.At >= reading.At || sample.At <= reading.At - KeptMilliseconds);
            if (_last is not null) _samples.Add(reading.Since(_last));
            _last = reading;
        }
    }

    /// <summary>Returns the samples after a time, oldest first.</summary>
    public ImmutableArray<HistorySample> After(long time)
    {
        lock (_gate) return [.. _samples.Where(sample => sample.At > time)];
    }

    private sealed record Reading(long At, long Monotonic, RequestFigures Requests, ProcessFigures Process)
    {
        public HistorySample Since(Reading earlier)
        {
            var times = Requests.Times.Zip(earlier.Requests.Times, (total, before) => total - before);
            var requests = new RequestFigures(Requests.Failed - earlier.Requests.Failed, [.. times]);
            var process = Process with { CpuMilliseconds = Process.CpuMilliseconds - earlier.Process.CpuMilliseconds };
            return new HistorySample(At, Monotonic - earlier.Monotonic, requests, process);
        }
    }
}
