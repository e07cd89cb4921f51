using System.Globalization;
using KvStore.Benchmarks.Requests;
using static KvStore.Benchmarks.Scale.Figures;

namespace KvStore.Benchmarks.Scale;

/// <summary>Prints figures beside their targets, with a column for each number of keys.</summary>
internal sealed class ScaleReport(ScalePlan plan, IReadOnlyList<Figures> runs)
{
    private const double RecoverySeconds = 30;

    public void PrintSizes()
    {
        var first = runs[0];
        Head($"Values of {plan.ValueBytes} bytes");
        Row("tables of a node, bytes per key", "F0", run => run[Kind.TableBytesPerKey]);
        Row("copy of the backup, s", "F1", run => run[Kind.BackupCopySeconds]);
        Row("restore until it serves, s", "F1", run => run[Kind.RestoreSeconds], "3 × copy + 10 s",
            run => run[Kind.RestoreSeconds] > (3 * run[Kind.BackupCopySeconds]) + 10);
        Row("backup, s", "F1", run => run[Kind.BackupSeconds]);
        AtMost("backup / copy", run => run[Kind.BackupSeconds] / run[Kind.BackupCopySeconds], 4);
        AtMost("from `kill -9` to serving, s", run => run[Kind.RestartSeconds], RecoverySeconds);
        AtMost("until all replicas are compared, s", run => run[Kind.RepairAfterCrashSeconds], RecoverySeconds);
        AtMost("start, and repair of 1,000 keys, s", run => run[Kind.RepairSeconds], RecoverySeconds);
        Row("reaping 1,000 keys, s", "F1", run => run[Kind.ReapSeconds]);
        Row("half reads on uniform keys, ops/s", "N0", run => run[Kind.Rate], "0.5 of the first",
            run => run[Kind.Rate] < first[Kind.Rate] / 2);
        Row("failed requests", "N0", run => run[Kind.FailedRequests]);
        Row("a full `SCAN`, µs per key", "F2", run => run[Kind.ScanMicroseconds], "twice the first",
            run => run[Kind.ScanMicroseconds] > 2 * first[Kind.ScanMicroseconds]);
        Row("reads of an idle node from its tables, KiB/s", "F1", run => run[Kind.IdleKibibytesPerSecond], "0",
            run => run[Kind.IdleKibibytesPerSecond] > 0);
        PrintMemory();
    }

    public void PrintFiles()
    {
        Head($"A file with values of {ScaleRun.FileValueBytes} bytes");
        Row("bulk import, s", "F1", run => run[Kind.ImportSeconds]);
        AtMost("bulk import / copy", run => run[Kind.ImportSeconds] / run[Kind.InputCopySeconds], 12);
        Row("export, s", "F1", run => run[Kind.ExportSeconds]);
        AtMost("export / copy", run => run[Kind.ExportSeconds] / run[Kind.OutputCopySeconds], 6);
        PrintMemory();
    }

    private void PrintMemory() => Row(
        "peak memory of a node, MiB", "N0", run => run[Kind.PeakMemory], $"{plan.MemoryMiB:N0}",
        run => run[Kind.PeakMemory] > plan.MemoryMiB);

    private void Head(string heading)
    {
        Report.Heading(heading);
        Report.Row(["figure", .. runs.Select(run => $"{run.Keys:N0} keys"), "target"]);
        Console.WriteLine($"|---|{string.Concat(runs.Select(_ => "---:|"))}---|");
    }

    private void AtMost(string name, Func<Figures, double> figure, double limit) =>
        Row(name, "F1", figure, $"{limit}", run => figure(run) > limit);

    /// <summary>A figure that misses its target is bold.</summary>
    private void Row(
        string name, string format, Func<Figures, double> figure, string target = "", Func<Figures, bool>? misses = null)
    {
        if (runs.Select(figure).All(double.IsNaN)) return;
        Report.Row([name, .. runs.Select(CellOf), target]);

        string CellOf(Figures run)
        {
            if (double.IsNaN(figure(run))) return "";
            var text = figure(run).ToString(format, CultureInfo.InvariantCulture);
            return misses?.Invoke(run) == true ? $"**{text}**" : text;
        }
    }
}
