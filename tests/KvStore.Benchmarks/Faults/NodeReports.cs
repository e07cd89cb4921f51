using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Benchmarks.Faults;

/// <summary>Reads what nodes report in their logs and metrics.</summary>
internal static partial class NodeReports
{
    /// <summary>Counts how often the nodes have reported a slow node.</summary>
    public static int SlowReports(this NodeGroup cluster) => cluster.Nodes.SelectMany(HealthLines).Count(line => line.IsSlow);

    /// <summary>Counts the terms that the running processes have won.</summary>
    public static double Elections(this NodeGroup cluster) =>
        cluster.Nodes.SelectMany(node => node.Metrics("kv_leader_elections_total")).Sum(series => series.Value);

    /// <summary>Returns whether some node still considers another slow.</summary>
    public static bool SeesSlowNode(this NodeGroup cluster) =>
        cluster.Nodes.Any(node => HealthLines(node).GroupBy(line => line.Node).Any(lines => lines.Last().IsSlow));

    /// <summary>Returns the series of some metrics, all from one scrape.</summary>
    public static IReadOnlyList<(string Name, string Labels, double Value)> Metrics(this RealNode node, params string[] names) =>
    [
        .. from Match line in SeriesLine().Matches(node.Api.TryGetText("metrics").GetAwaiter().GetResult() ?? "")
           where names.Contains(line.Groups[1].Value)
           select (line.Groups[1].Value, line.Groups[2].Value, double.Parse(line.Groups[3].Value, CultureInfo.InvariantCulture)),
    ];

    private static IEnumerable<(string Node, bool IsSlow)> HealthLines(RealNode node) =>
        HealthLine().Matches(node.Log).Select(match => (match.Groups[1].Value, !match.Groups[2].Success));

    [GeneratedRegex(@"Node (\S+) is (no longer )?slow")]
    private static partial Regex HealthLine();

    [GeneratedRegex(@"^(\w+)(\{.*\})? (\S+)", RegexOptions.Multiline)]
    private static partial Regex SeriesLine();
}
