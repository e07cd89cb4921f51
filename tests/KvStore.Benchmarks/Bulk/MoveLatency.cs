using KvStore.Benchmarks.Capacity;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Bulk;

/// <summary>Compares the p99 during a join and a backup with that before, at a rate that uses half the processor time.</summary>
internal static class MoveLatency
{
    private const int CalibrationSteps = 5;

    public static void Measure(BulkPlan plan, RealCluster cluster, Func<double> join)
    {
        var load = new SessionLoad(cluster.Endpoints, plan.Keys);
        var rate = load.Run(plan.Seconds).Rate / 8;
        ProcessorLoad.AwaitIdle();
        for (var step = 0; step < CalibrationSteps; step++)
        {
            var trial = new ProcessorLoad();
            load.Run(1, rate);
            rate *= Math.Clamp(0.5 / trial.Busy, 0.5, 2);
        }
        Report.Heading($"Half reads at {rate:N0} ops/s. The target is at most 3 times the p99");
        Report.Row("period", "p99, ms", "failed", "processor time used");
        Console.WriteLine("|---|---:|---:|---:|");
        var before = Row("before", () => load.Run(plan.Seconds, rate));
        var work = Task.WhenAll(
            OnThread(join), OnThread(() => cluster.TimeKv("backup", $"{cluster.Folder}/backup", "--quick").Seconds));
        var during = Row("a join and a backup", () => load.RunUntil(() => work.IsCompleted, rate));
        var seconds = work.GetAwaiter().GetResult();
        Console.WriteLine($"\n{during / before:F1} times. The join took {seconds[0]:F0} s, and the backup {seconds[1]:F0} s.");
    }

    private static double Row(string period, Func<SessionLoad.Result> run)
    {
        var processors = new ProcessorLoad();
        var result = run();
        Report.Row(period, $"{result.P99:F1}", $"{result.Errors}", $"{processors.Busy:P0}");
        Console.Error.WriteLine($"the slowest request of each second, in ms: {string.Join(' ', result.Slowest)}");
        return result.P99;
    }

    private static Task<double> OnThread(Func<double> blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
