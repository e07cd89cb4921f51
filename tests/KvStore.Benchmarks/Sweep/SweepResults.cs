using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Sweep;

/// <summary>The costs of the sweep's cases at both sizes, and their table.</summary>
internal sealed class SweepResults
{
    /// <summary>The targets: a case costs at most this many ordinary gaps, or less than <see cref="CheapSeconds"/>.</summary>
    private const double MaxOrdinaryGaps = 5, CheapSeconds = 0.001, MaxGrowth = 2;

    private readonly Dictionary<(string Target, string Case), Row> _rows = [];

    /// <summary>Measures a target's cases at the usual size, and at ten times that.</summary>
    public void Measure(SweepTarget target, CostMeter meter, int size, string filter)
    {
        // Without a first pass, the usual size would run on code that is not yet optimized, and hide the growth.
        new SweepResults().MeasureAt(2 * size, target, meter, filter);
        MeasureAt(size, target, meter, filter);
        MeasureAt(10 * size, target, meter, filter);
    }

    /// <summary>Prints the other targets' cases beside the baseline's: refused ones, and then the worst gap first.</summary>
    public void Print(string baseline, string ordinaryTarget)
    {
        var ordinary = GapOf(_rows[(ordinaryTarget, RedisCases.Set)]);
        Report.Heading($"Processor time of one operation, in µs. The ordinary gap, that of SET, is {ordinary:F1}");
        Report.Row("where", "case", "usual size", "ten times", $"{baseline}, ten times", "gap", "growth", "misses");
        Console.WriteLine("|---|---|---:|---:|---:|---:|---:|---|");
        var rows = _rows.Values.Where(row => row.Target != baseline);
        foreach (var row in rows.OrderByDescending(row => double.IsNaN(row.Large)).ThenByDescending(GapOf))
        {
            var growth = row.Large / row.Seconds[0];
            var isCheap = row.Large < CheapSeconds;
            string?[] misses =
            [
                double.IsNaN(row.Large) ? "refused" : null,
                !isCheap && GapOf(row) > MaxOrdinaryGaps * ordinary ? "gap" : null,
                !row.Case.IsLinear && growth > MaxGrowth ? "growth" : null,
            ];
            Report.Row(
                row.Target, $"`{row.Case.Name}`", Text(row.Seconds[0] * 1e6), Text(row.Large * 1e6), Text(BaselineOf(row) * 1e6),
                Text(GapOf(row)), double.IsNaN(growth) ? "" : $"{growth:F1}", string.Join(", ", misses.OfType<string>()));
        }

        double BaselineOf(Row row) => _rows.GetValueOrDefault((baseline, row.Case.Baseline))?.Large ?? double.NaN;

        double GapOf(Row row) => row.Large / BaselineOf(row);
    }

    private void MeasureAt(int size, SweepTarget target, CostMeter meter, string filter)
    {
        Console.Error.WriteLine($"{target.Name}: {size:N0}");
        foreach (var one in target.CasesAt(size).Where(one => IsWanted(one, filter)))
        {
            _rows.TryAdd((target.Name, one.Name), new Row(target.Name, one));
            var row = _rows[(target.Name, one.Name)];
            try
            {
                row.Seconds.Add(meter.Measure(one));
            }
            catch (IOException refusal)
            {
                row.Seconds.Add(double.NaN);
                Console.Error.WriteLine($"{target.Name}, {one.Name}: {refusal.Message}");
            }
        }
    }

    private static bool IsWanted(SweepCase one, string filter) => one.Name == RedisCases.Set
        || filter.Split(',').Any(text => one.Name.Contains(text, StringComparison.Ordinal));

    private static string Text(double figure) => double.IsNaN(figure) ? "" : $"{figure:N0}";

    private sealed record Row(string Target, SweepCase Case)
    {
        /// <summary>At the usual size and at ten times that; not a number for a refusal.</summary>
        public List<double> Seconds { get; } = [];

        public double Large => Seconds[^1];
    }
}
