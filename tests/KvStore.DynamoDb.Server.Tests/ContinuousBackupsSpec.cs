using System.Net;
using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>The times that a continuous backup reports to a node appear on its ports, until the backup is ended.</summary>
[Collection(nameof(PortNode))]
public sealed class ContinuousBackupsSpec(PortNode node) : IAsyncLifetime
{
    private const string Reader = "/v1/log/readers/nightly";
    private const long Year2100 = 4_102_444_800;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Send(HttpMethod.Delete, Reader);

    [Fact]
    public async Task A_table_is_restorable_from_its_creation_to_the_last_reported_time()
    {
        var created = (await node.Port.CreateTable("followed"))["TableDescription"]!["CreationDateTime"]!;
        await Send(HttpMethod.Post, $"{Reader}/release?through=0&restorableFrom=0&restorableThrough={Year2100}000");
        var recovery = await Recovery();
        Assert.Equal("ENABLED", $"{recovery["PointInTimeRecoveryStatus"]}");
        Assert.Equal((decimal)created, (decimal)recovery["EarliestRestorableDateTime"]!);
        Assert.Equal(Year2100, (decimal)recovery["LatestRestorableDateTime"]!);
        Assert.False((bool)(await Backups("/v1/status"))[0]!["stalled"]!);

        const string update = "{'TableName':'followed','PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':";
        await node.Port.Do("UpdateContinuousBackups", update + "true}}");
        Assert.Contains("--keep", await node.Port.Refuse("UpdateContinuousBackups", update + "true,'RecoveryPeriodInDays':35}}"));
        Assert.Contains("--stop", await node.Port.Refuse("UpdateContinuousBackups", update + "false}}"));
        await Send(HttpMethod.Delete, Reader);
        Assert.Equal("DISABLED", $"{(await Recovery())["PointInTimeRecoveryStatus"]}");
    }

    [Fact]
    public async Task An_old_restorable_time_is_a_stalled_backup_in_the_status_the_web_UI_and_the_metrics()
    {
        await Send(HttpMethod.Post, $"{Reader}/release?through=0&restorableThrough=1000");
        foreach (var path in (string[])["/v1/status", "/page/api/cluster"])
        {
            var backup = Assert.Single(await Backups(path))!;
            Assert.True((bool)backup["stalled"]!);
            Assert.Contains("nightly has stalled, and is restorable through 1970-01-01 00:00:01 UTC", $"{backup["summary"]}");
        }
        Assert.Matches("kv_backup_age_seconds.*backup=.nightly.* [0-9]{10}", await Send(HttpMethod.Get, "/metrics"));
    }

    [Fact]
    public async Task Bad_requests_for_the_log_change_nothing()
    {
        await Send(HttpMethod.Get, $"{Reader}?after=0", HttpStatusCode.Gone);
        await Send(HttpMethod.Post, $"{Reader}/release?through=0&restorableThrough=1&node=other", HttpStatusCode.Conflict);
        await Send(HttpMethod.Post, $"{Reader}/release?through=0&restorableThrough=-1", HttpStatusCode.BadRequest);
        await Send(HttpMethod.Post, $"{Reader}.x/release?through=0&restorableThrough=1", HttpStatusCode.Conflict);
        await Send(HttpMethod.Post, "/v1/checkpoints?holder=nightly&log=2", HttpStatusCode.BadRequest);
        Assert.Empty(await Backups("/v1/status"));
    }

    [Theory]
    [InlineData("holder=nightly&log=follow&maxClusterVersion=5")]
    [InlineData("holder=nightly&maxClusterVersion=5")]
    [InlineData("holder=follow-0123456789abcdef&log=follow")]
    public async Task A_kv_that_could_not_read_its_backup_gets_no_checkpoint(string query)
    {
        var refusal = await Send(HttpMethod.Post, $"/v1/checkpoints?{query}", HttpStatusCode.Conflict);

        Assert.Contains("this kv does not support. No checkpoint was taken. Update kv", refusal, StringComparison.Ordinal);
        Assert.Empty(await Backups("/v1/status"));
    }

    private async Task<JsonNode> Recovery()
    {
        var reply = await node.Port.Do("DescribeContinuousBackups", "{'TableName':'followed'}");
        return reply["ContinuousBackupsDescription"]!["PointInTimeRecoveryDescription"]!;
    }

    private async Task<JsonArray> Backups(string path) =>
        JsonNode.Parse(await Send(HttpMethod.Get, path))!["backups"]!.AsArray();

    private async Task<string> Send(HttpMethod method, string path, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var request = new HttpRequestMessage(method, path);
        using var response = await node.Http.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{path}: {response.StatusCode} {body}");
        return body;
    }
}
