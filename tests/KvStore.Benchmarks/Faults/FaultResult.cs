namespace KvStore.Benchmarks.Faults;

/// <summary>The figures of one fault, as a row of a Markdown table. Times are seconds since the load began.</summary>
/// <param name="Baseline">The start of the baseline, which lasts until the fault begins.</param>
/// <param name="Hits">The count that the fault returned when it was healed.</param>
internal sealed record FaultResult(
    Fault Fault, IReadOnlyList<Request> Requests, double Baseline, double Began, double Healed, int Hits, ChangeAudit Audit)
{
    public const string TableHead = """
        | fault | slowest request | rate | p99 | errors | lost or doubled | after healing | injected |
        |---|---:|---:|---:|---|---|---|---|
        | *target* | at most 1,000 ms | at least 0.90 | at most 2.0 | none | none | | |
        """;

    private const int RateSeconds = 15;

    /// <summary>Marks a figure that misses its target.</summary>
    public static string Marked(string figure, bool isMet) => isMet ? figure : $"**{figure} (missed)**";

    public static string NotRun(Fault fault, string reason) =>
        $"| {fault.Title} | | | | | | | **not run**: {reason.ReplaceLineEndings(" ")} |";

    public string TableLine(IEnumerable<string> remarks)
    {
        var during = Requests.Where(request => request.Ended >= Began && request.Due < Healed).ToList();
        var after = Requests.Where(request => request.Due >= Healed).ToList();
        var rate = Rate(Began, Math.Min(Began + RateSeconds, Healed)) / Rate(Baseline, Began);
        var before = P99(Requests.Where(request => request.Due >= Baseline && request.Ended < Began));
        var p99 = P99(during.Where(request => request.Due >= Began + 1));
        string[] cells =
        [
            Fault.Title,
            Marked($"{Slowest(during):N0} ms", Slowest(during) <= 1000),
            Marked($"{rate:F2}", rate >= 0.9),
            Marked($"{p99 / before:F1}", p99 <= 2 * before) + $" ({before:N1} to {p99:N1} ms)",
            Marked(Errors(during), during.All(request => request.Error is null)),
            Marked($"{Audit}", Audit.IsClean),
            after.Count == 0 ? "" : $"{Slowest(after):N0} ms, errors: {Errors(after)}",
            string.Join("; ", remarks.Prepend(Hits > 0 ? $"{Hits:N0} {Fault.Unit}" : "**the fault had no effect**")),
        ];
        return $"| {string.Join(" | ", cells)} |";
    }

    private static double Slowest(List<Request> requests) =>
        1000 * requests.Select(request => request.Latency).DefaultIfEmpty().Max();

    private static double P99(IEnumerable<Request> requests)
    {
        var latencies = requests.Select(request => 1000 * request.Latency).Order().ToList();
        return latencies.Count == 0 ? double.NaN : latencies[(int)Math.Ceiling(0.99 * latencies.Count) - 1];
    }

    private static string Errors(List<Request> requests) => string.Join(
        ", ",
        requests.Where(request => request.Error is not null).CountBy(request => request.Error!.Split(' ', ':')[0])
            .Select(error => $"{error.Value:N0} {error.Key}").DefaultIfEmpty("none"));

    private double Rate(double from, double to) =>
        Requests.Count(request => request.Error is null && request.Ended >= from && request.Ended < to) / (to - from);
}
