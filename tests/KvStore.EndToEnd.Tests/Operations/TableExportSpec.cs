namespace KvStore.EndToEnd;

/// <summary>Copies a DynamoDB table through pipes with the real kv.</summary>
[Trait("Part", "operations")]
public sealed class TableExportSpec
{
    private const string Table = """
        {"Table":{"TableName":"piped","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
        "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"N"},{"AttributeName":"kind","AttributeType":"S"}],
        "GlobalSecondaryIndexes":[{"IndexName":"by-kind","KeySchema":[{"AttributeName":"kind","KeyType":"HASH"}],
        "Projection":{"ProjectionType":"ALL"}}]}}
        """;

    [Fact]
    public async Task A_table_is_copied_through_pipes_and_its_index_shows_in_the_metrics()
    {
        await using var cluster = await RealCluster.Up(nodes: 2, TestPorts.OffsetOf(nameof(TableExportSpec)));
        var lines = Enumerable.Range(0, 100)
            .Select(i => $$$$"""{"Item":{"id":{"N":"{{{{i}}}}"},"kind":{"S":"k{{{{i % 7}}}}"}}}""").ToList();
        var imported = await cluster.KvTyped(string.Join("\r\n", lines.Prepend(Table)), "import", "-");
        Assert.True(imported.ExitCode == 0, imported.Errors);
        var exported = (await cluster.Kv("export", "--table", "piped")).Output;
        var cut = await cluster.KvTyped(exported[..exported.LastIndexOf('\n')], "import", "-", "--into", "piped-copy");
        Assert.Contains("The export is not finished", cut.Errors, StringComparison.Ordinal);
        var copied = await cluster.KvTyped(exported, "import", "-", "--into", "piped-copy");
        Assert.StartsWith("imported: 100 items into 1 table", copied.Output, StringComparison.Ordinal);
        Assert.Equal(lines.Order(), (await cluster.Kv("export", "--table", "piped-copy", "--plain")).Output.Split('\n').Order());

        await Waiting.Until(
            async () => (await cluster.Api(2).Get("tables/piped-copy")).GetProperty("table")
                .GetProperty("GlobalSecondaryIndexes")[0].GetProperty("ItemCount").GetInt32() == 100,
            "the copy's index is complete");
        using var http = new HttpClient();
        await Waiting.Until(
            async () => await http.GetStringAsync(new Uri($"http://127.0.0.1:{cluster.HttpPort(1)}/metrics")) is var metrics
                && metrics.Contains("kv_outbox_delivery_duration_seconds_count", StringComparison.Ordinal)
                && metrics.Contains("kv_outbox_delivered_total", StringComparison.Ordinal)
                && System.Text.RegularExpressions.Regex.IsMatch(metrics, @"kv_outbox_size_bytes\{.*\} 0\b"),
            "the metrics show the deliveries, and an empty outbox");
    }
}
