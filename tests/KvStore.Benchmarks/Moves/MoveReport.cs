using System.Globalization;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Moves;

/// <summary>Prints the figures of moves. A figure that misses its target is bold.</summary>
internal static class MoveReport
{
    private const double MaxSlowdown = 3, MaxFreedSeconds = 30;

    public static void PrintPeriods(MoveResult result)
    {
        var rate = result.Case.HasWrites ? $" at {result.Rate:N0} per second" : "";
        Report.Heading($"{MovesPart.NameOf(result.Data)}, {result.Case}{rate}");
        Head(
            "period", "seconds", "p99, ms", "times", "failed", "CPU s: node 1", "node 2", "node 3", "new node", "load",
            "processors used");
        foreach (var period in result.Periods)
        {
            var nodes = Enumerable.Range(1, MoveRun.NewNode)
                .Select(node => period.NodeSeconds.GetValueOrDefault(node, double.NaN));
            Report.Row(
            [
                period.Name, Cell(period.Seconds), Cell(period.P99), Cell(result.SlowdownIn(period)), $"{period.Writes?.Failed}",
                .. nodes.Select(seconds => Cell(seconds)), Cell(period.LoadSeconds), $"{period.Busy:P0}",
            ]);
        }
    }

    public static void PrintTargets(IEnumerable<MoveResult> results)
    {
        Report.Heading($"Moves. The p99 may rise {MaxSlowdown} times, and a join must free its space in {MaxFreedSeconds} s");
        Head("case", "MB", "copy, s", "move, s", "target, s", "p99 before, ms", "meanwhile", "times", "failed", "space freed, s");
        foreach (var result in results)
        {
            var target = result.Case.TargetSeconds(result.CopySeconds);
            Report.Row(
                $"{MovesPart.NameOf(result.Data)}, {result.Case}", $"{result.Bytes / 1e6:N0}", Cell(result.CopySeconds),
                Cell(result.Move.Seconds, target), Cell(target), Cell(result.Before?.P99 ?? double.NaN), Cell(result.Move.P99),
                Cell(result.SlowdownIn(result.Move), MaxSlowdown), $"{result.Move.Writes?.Failed}",
                Cell(result.FreedSeconds, MaxFreedSeconds));
        }
    }

    public static void PrintBesideValkey(MoveResult replacement, string version, double valkeySeconds)
    {
        Report.Heading("An idle replacement must be faster than the full sync of a Valkey replica");
        Head("data", "replacement, s", $"Valkey {version}, s");
        Report.Row(MovesPart.NameOf(replacement.Data), Cell(replacement.Move.Seconds, valkeySeconds), Cell(valkeySeconds));
    }

    private static void Head(params string[] columns)
    {
        Report.Row(columns);
        Console.WriteLine($"|---|{string.Concat(columns[1..].Select(_ => "---:|"))}");
    }

    private static string Cell(double figure, double limit = double.PositiveInfinity)
    {
        if (double.IsNaN(figure)) return "";
        var text = double.IsInfinity(figure) ? "not in time" : figure.ToString("F1", CultureInfo.InvariantCulture);
        return figure > limit ? $"**{text}**" : text;
    }
}
