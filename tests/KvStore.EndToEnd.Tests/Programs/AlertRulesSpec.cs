using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>Checks the files of docs/operations/prometheus with Prometheus's own tool.</summary>
[Trait("Part", "programs")]
public sealed class AlertRulesSpec
{
    private static readonly string Folder = Path.Combine(Programs.Root, "docs", "operations", "prometheus");
    private static readonly string Cases = Path.Combine(Programs.Root, "tests", "KvStore.EndToEnd.Tests", "alert-cases.yml");

    [Fact]
    public Task Alerts_fire_at_their_faults_and_not_in_a_healthy_cluster() => Promtool("test", "rules", Cases);

    [Fact]
    public void Every_alert_has_a_case()
    {
        const string Start = "- alert: ";
        var alerts = File.ReadLines(Path.Combine(Folder, "alerts.yml")).Select(line => line.Trim())
            .Where(line => line.StartsWith(Start, StringComparison.Ordinal)).Select(line => line[Start.Length..]).ToList();
        var cases = File.ReadAllText(Cases);

        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert => Assert.Contains($"alertname=\"{alert}\"", cases, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_configuration_and_the_queries_of_the_dashboard_are_valid()
    {
        using var dashboard = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(Folder, "grafana.json")));
        var rules =
            from panel in dashboard.RootElement.GetProperty("panels").EnumerateArray()
            from target in panel.GetProperty("targets").EnumerateArray()
            let query = target.GetProperty("expr").GetString()!.Replace("$__rate_interval", "5m", StringComparison.Ordinal)
            select new { record = $"panel{panel.GetProperty("id")}{target.GetProperty("refId")}", expr = query };
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { groups = new[] { new { name = "all", rules } } }));

            await Promtool("check", "rules", file);
            await Promtool("check", "config", Path.Combine(Folder, "prometheus.yml"));
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static async Task Promtool(params string[] arguments)
    {
        var ended = await Programs.Run("promtool", arguments);
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");
    }
}
