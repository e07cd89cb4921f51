using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>The metrics <c>kv_stage_*</c>, summed over the nodes of a group.</summary>
internal sealed partial class StageCosts(Dictionary<(string Metric, string Stage), double> totals)
{
    private Dictionary<(string Metric, string Stage), double> Totals => totals;

    public static async Task<StageCosts> Of(NodeGroup group)
    {
        var totals = new Dictionary<(string, string), double>();
        foreach (var metrics in await Task.WhenAll(group.Nodes.Select(node => NodeMetrics.Current(node.Ports.Http))))
        {
            foreach (var row in Row().Matches(metrics).Select(match => match.Groups))
            {
                var name = (row[1].Value, row[2].Value);
                totals[name] = totals.GetValueOrDefault(name) + double.Parse(row[3].Value, CultureInfo.InvariantCulture);
            }
        }
        return new StageCosts(totals);
    }

    public StageCosts PerRequest(StageCosts before, int requests) =>
        new(totals.ToDictionary(total => total.Key, total => (total.Value - before.Totals[total.Key]) / requests));

    public double Messages(string stage) => totals[("messages", stage)];

    public double Bytes(string stage) => totals[("allocated_bytes", stage)];

    [GeneratedRegex(@"^kv_stage_(\w+)_total\{.*stage=""(\w+)"".*\} (\S+)", RegexOptions.Multiline)]
    private static partial Regex Row();
}
