using System.Collections.Concurrent;
using KvStore.Benchmarks.Bulk;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Moves;

/// <summary>Writes at a fixed rate. A write's latency counts from the time at which it was due.</summary>
internal sealed class WriteLoad(IWriters writers) : IDisposable
{
    private const double BusyShare = 0.45, Tolerance = 0.03;
    private const int MaxCalibrationSteps = 60, SteadySteps = 3, StepSeconds = 2;

    /// <summary>Writes per second; 0 for no limit.</summary>
    public double Rate { get; private set; }

    /// <summary>Runs at full speed while the nodes compile their code, and then sets the rate.</summary>
    /// <param name="rate">The rate to keep, or 0 to find the one that uses <see cref="BusyShare"/> of the processors.</param>
    public void WarmUp(int seconds, int rate)
    {
        var fullRate = (double)RunFor(seconds).Latencies.Count / seconds;
        if (fullRate == 0) throw new IOException("No write of the warm-up has succeeded.");
        ProcessorLoad.AwaitIdle();
        Rate = rate > 0 ? rate : fullRate / 8;
        if (rate > 0) return;

        // Compactions after the warm-up would otherwise be taken for the cost of the writes.
        var steady = 0;
        for (var step = 0; step < MaxCalibrationSteps && steady < SteadySteps; step++)
        {
            var trial = new ProcessorLoad();
            RunFor(StepSeconds);
            var busy = trial.Busy;
            steady = Math.Abs(busy - BusyShare) <= Tolerance ? steady + 1 : 0;
            Rate = Math.Max(fullRate / 100, Rate * Math.Clamp(BusyShare / busy, 0.5, 2));
        }
    }

    /// <summary>Sends every write that becomes due while the action runs on the calling thread.</summary>
    public Result During(Action action)
    {
        var loop = new LoadLoop(IWriters.Clients) { Rate = Rate };
        var all = new LatencyHistogram();
        var slowest = new ConcurrentDictionary<int, long>();
        var failed = 0;
        var end = double.PositiveInfinity;
        loop.Start(turns =>
        {
            var latencies = new LatencyHistogram();
            while (turns.Next() && turns.Due < Volatile.Read(ref end))
            {
                if (writers.Write(turns.Client)) latencies.Add(turns.LatencyNanoseconds);
                else Interlocked.Increment(ref failed);
                var milliseconds = turns.LatencyNanoseconds / 1_000_000;
                if (milliseconds > slowest.GetValueOrDefault((int)turns.Due)) slowest[(int)turns.Due] = milliseconds;
            }
            lock (all) all.Add(latencies);
            return Task.CompletedTask;
        });
        try
        {
            action();
        }
        finally
        {
            Volatile.Write(ref end, loop.Clock.Elapsed.TotalSeconds);
            loop.Completion.GetAwaiter().GetResult();
        }
        return new Result(all, failed, [.. slowest.OrderBy(second => second.Key).Select(second => second.Value)]);
    }

    public void Dispose() => writers.Dispose();

    private Result RunFor(int seconds) => During(() => Thread.Sleep(TimeSpan.FromSeconds(seconds)));

    /// <param name="Slowest">About the highest latency in each second, in milliseconds.</param>
    internal sealed record Result(LatencyHistogram Latencies, int Failed, IReadOnlyList<long> Slowest)
    {
        /// <summary>In milliseconds.</summary>
        public double P99 => Latencies.Percentile(0.99) / 1e6;
    }
}
