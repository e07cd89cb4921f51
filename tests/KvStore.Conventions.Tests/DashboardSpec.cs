using System.Text.Json;
using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>
/// Checks that the Grafana dashboard and the alert rules use only existing metrics, and that each panel is described.
/// </summary>
public sealed partial class DashboardSpec
{
    private const string Folder = "docs/operations/prometheus", Dashboard = $"{Folder}/grafana.json";

    [Theory]
    [InlineData(Dashboard)]
    [InlineData($"{Folder}/alerts.yml")]
    public void Every_metric_is_in_the_manual(string file)
    {
        var told = Repository.Lines("docs/reference/metrics.md").Select(line => Row().Match(line).Groups[1].Value).ToHashSet();
        var asked = Metric().Matches(Repository.Text(file)).Select(metric => PartOfHistogram().Replace(metric.Value, ""))
            .Distinct();
        Repository.AssertNone(
            asked.Where(metric => !told.Contains(metric)),
            "docs/reference/metrics.md does not have these metrics:");
    }

    [Fact]
    public void Every_panel_has_a_unit_and_describes_its_normal_range()
    {
        using var dashboard = JsonDocument.Parse(Repository.Text(Dashboard));
        var panels = dashboard.RootElement.GetProperty("panels").EnumerateArray().ToList();
        Assert.NotEmpty(panels);
        Repository.AssertNone(
            from panel in panels
            let title = panel.GetProperty("title").GetString()!
            where !title.Contains("normal", StringComparison.Ordinal) || panel.GetProperty("description").GetString()!.Length == 0
                || panel.GetProperty("fieldConfig").GetProperty("defaults").GetProperty("unit").GetString()!.Length == 0
            select title,
            "Panels without a unit, a description, or a word about what is normal:");
    }

    [GeneratedRegex(@"\bkv_[a-z_]+")]
    private static partial Regex Metric();

    [GeneratedRegex("_(count|bucket|sum)$")]
    private static partial Regex PartOfHistogram();

    [GeneratedRegex(@"^\| `(kv_[a-z_]+)`")]
    private static partial Regex Row();
}
