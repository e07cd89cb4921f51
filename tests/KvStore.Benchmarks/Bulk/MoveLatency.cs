using System.Diagnostics;
using KvStore.Benchmarks.Capacity;
using KvStore.Benchmarks.Engine;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Bulk;

/// <summary>Compares the p99 during a join and a backup with that before, at a rate that uses half the processor time.</summary>
internal static class MoveLatency
{
    private const int CalibrationSteps = 5;

    /// <summary>Until the JIT compiler has finished, it uses the time meant for the load, and raises the first p99.</summary>
    private const int WarmUpSeconds = 40;

    public static void Measure(BulkPlan plan, RealCluster cluster, Func<double> join)
    {
        var load = new SessionLoad(cluster.Endpoints, plan.Keys);
        var rate = load.Run(WarmUpSeconds).Rate / 8;
        ProcessorLoad.AwaitIdle();
        for (var step = 0; step < CalibrationSteps; step++)
        {
            var trial = new ProcessorLoad();
            load.Run(2, rate);
            rate *= Math.Clamp(0.5 / trial.Busy, 0.5, 2);
        }
        Report.Heading($"Half reads at {rate:N0} ops/s. The target is at most 3 times the p99");
        Report.Row("period", "seconds", "p99, ms", "times", "failed", "processor time used");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|");
        var before = Row("before", null, () => load.Run(plan.Seconds, rate)).P99;
        During("a backup", Backup("first"));
        // A cluster is joined only once, so the join begins beside a backup and continues alone.
        var joined = OnThread(join);
        var saved = Backup("second");
        var whole = During("a join and a backup", Task.WhenAny(joined, saved));
        whole.Add(During(joined.IsCompleted ? "the rest of the backup" : "the rest of the join", Task.WhenAll(joined, saved)));
        var p99 = whole.Percentile(0.99) / 1e6;
        Console.WriteLine($"\nThe last two periods together: {p99:F1} ms, {p99 / before:F1} times.");

        Task<double> Backup(string name) =>
            OnThread(() => cluster.TimeKv("backup", $"{cluster.Folder}/{name}-backup", "--quick").Seconds);

        LatencyHistogram During(string period, Task work)
        {
            var result = Row(period, before, () => load.RunUntil(() => work.IsCompleted, rate));
            work.GetAwaiter().GetResult();
            return result.All;
        }
    }

    private static SessionLoad.Result Row(string period, double? before, Func<SessionLoad.Result> run)
    {
        var processors = new ProcessorLoad();
        var clock = Stopwatch.StartNew();
        var result = run();
        Report.Row(
            period, $"{clock.Elapsed.TotalSeconds:F0}", $"{result.P99:F1}", $"{result.P99 / before:F1}", $"{result.Errors}",
            $"{processors.Busy:P0}");
        Console.Error.WriteLine($"the slowest request of each second, in ms: {string.Join(' ', result.Slowest)}");
        return result;
    }

    private static Task<double> OnThread(Func<double> blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
