using System.Globalization;
using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Capacity;

/// <summary>`./kv bench capacity`: space, memory and speed with more data than memory, compared with their targets.</summary>
internal static class CapacityBenchmark
{
    public const string ChildCommand = "capacity-child";

    private const int SoakExpirySeconds = 60;

    internal static int Run(string[] arguments) => WithPlan(arguments, _ => OperatingSystem.IsLinux()
        ? Sandbox.Run(ChildCommand, arguments, isolate: false)
        : throw new UsageException("This benchmark needs Linux."));

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => WithPlan(arguments, plan =>
    {
        Sandbox.FollowParent();
        var machine = MachineFacts.Collect();
        Console.WriteLine(
            $"{machine["cpu"]}, {machine["processors"]} processors, three nodes with {plan.MemoryMiB} MiB each and the load.\n");
        if (plan.SoakMinutes > 0)
        {
            Soak(plan, directory);
            return 0;
        }
        var usual = SizeRun.Measure(plan, directory, plan.Keys, withOperations: true);
        Print(plan, plan.Factor == 1 ? [usual] : [usual, SizeRun.Measure(plan, directory, plan.Keys * plan.Factor, false)]);
        return 0;
    });

    private static int WithPlan(string[] arguments, Func<CapacityPlan, int> run) =>
        Options.Run("capacity", CapacityPlan.Known, arguments, options => run(new CapacityPlan(options)));

    private static void Print(CapacityPlan plan, SizeRun[] runs)
    {
        var usual = runs[0];
        var large = runs[^1];
        Report.Row(["figure", .. runs.Select(run => $"{run.Keys:N0} keys"), "target", "result"]);
        Console.WriteLine($"|---|{string.Concat(runs.Select(_ => "---:|"))}---|---|");
        Limit("tables / raw bytes", "F2", run => run.TableRatio, 0.4);
        Ratio("ops/s", "N0", run => run.Rate, "at least 0.7 times", large.Rate >= 0.7 * usual.Rate);
        Limit("peak resident memory of a node, MiB", "N0", run => run.PeakMemory, plan.MemoryMiB);
        Ratio("from kill -9 to serving, s", "F1", run => run.RestartSeconds, "at most twice",
            large.RestartSeconds <= 2 * usual.RestartSeconds);
        Row("the first `DBSIZE` after kill -9 of all nodes, s", "F2", run => run.CountSeconds);
        Row("a page of `SCAN`, ms", "F1", run => run.ScanMilliseconds);
        Row("anti-entropy with nothing to repair, s", "F1", run => run.RepairSeconds);
        Limit("tables a minute after `FLUSHALL` / before", "F3", run => run.FlushRatio, 0.05);
        Row("all files of a node then, MiB", "N0", run => run.DiskAfterFlush / 3);
        Limit("twenty backups / the first", "F2", run => run.BackupRatio, 3);
        Row("p99 at half the full rate, ms", "F1", run => run.P99.Alone);
        Limit("p99 during a join and a backup / without", "F1", run => run.P99.Disturbed / run.P99.Alone, 3);
        Row("that join, s", "F0", run => run.JoinSeconds);
        Row("ops/s of the four nodes right after it", "N0", run => run.RateAfterJoin);
        Row("failed requests", "N0", run => run.Errors);

        void Limit(string name, string format, Func<SizeRun, double> figure, double limit) =>
            Row(name, format, figure, $"at most {limit}", !runs.Any(run => figure(run) > limit));

        void Ratio(string name, string format, Func<SizeRun, double> figure, string target, bool isMet) =>
            Row(name, format, figure, runs.Length > 1 ? target : "", runs.Length > 1 ? isMet : null);

        void Row(string name, string format, Func<SizeRun, double> figure, string target = "", bool? isMet = null)
        {
            if (runs.Select(figure).All(double.IsNaN)) return;
            var cells = runs.Select(figure)
                .Select(of => double.IsNaN(of) ? "" : of.ToString(format, CultureInfo.InvariantCulture));
            Report.Row([name, .. cells, target, isMet is null ? "" : isMet.Value ? "met" : "**missed**"]);
        }
    }

    private static void Soak(CapacityPlan plan, string directory)
    {
        using var cluster = new CapacityProbe(plan, directory);
        SessionWriter.Write(cluster.Endpoints, plan.Keys, index => index);
        var load = new SessionLoad(cluster.Endpoints, plan.Keys) { ExpirySeconds = SoakExpirySeconds };
        Report.Row("minute", "ops/s", "p99, ms", "failed", "resident memory of a node, MiB", "tables of a node, MiB");
        Console.WriteLine("|---:|---:|---:|---:|---:|---:|");
        for (var minute = 1; minute <= plan.SoakMinutes; minute++)
        {
            var result = load.Run(60, plan.SoakRate);
            Report.Row(
                $"{minute}", $"{result.Rate:N0}", $"{result.P99:F1}", $"{result.Errors}", $"{cluster.Memory:N0}",
                $"{cluster.TableSize / cluster.Endpoints.Count:N0}");
        }
    }
}
