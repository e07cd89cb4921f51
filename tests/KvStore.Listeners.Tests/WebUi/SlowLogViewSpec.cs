using System.Net;
using System.Text;
using System.Text.Json;
using KvStore.Listeners.Tests.Http;
using KvStore.Listeners.Tests.Redis.Announcements;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.WebUi;

public sealed class SlowLogViewSpec(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task The_slow_log_has_keys_and_values_but_no_passwords_and_the_reports_have_none_of_them()
    {
        using var redis = LoggingEverything();
        redis.Say("AUTH anna hidden-password");
        redis.Say("SET private-key private-value");
        redis.Say("PING");

        var commands = await Commands();
        Assert.Contains("SET private-key private-value", commands);
        Assert.Contains("AUTH (redacted) (redacted)", commands);
        foreach (var path in (string[])["/page/api/cluster", "/page/api/report"])
            Assert.DoesNotContain("\"words\"", (await node.Get(path)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_largest_slow_log_can_be_sent_to_another_node()
    {
        using var redis = LoggingEverything();
        redis.Say($"CLIENT SETNAME {new string('n', 500)}");
        var arguments = string.Join(' ', Enumerable.Repeat(new string('a', 1000), 40));
        for (var i = 0; i < 2 * ReportProtocol.MaxSlowCommands; i++) redis.Say($"MGET {arguments}");
        redis.Say($"{new string('x', 1000)} {arguments}");
        redis.Say("PING");

        var id = node.Node.Settings.Id;
        var ask = new ReportProtocol.AskReport(id) { SlowCommands = ReportProtocol.MaxSlowCommands };
        var reported = await KvStore.Http.WebUi.MemberReports.Ask(node.Node, id, ask);
        var bytes = WireCodec.EncodeNumbered(reported!);
        Assert.InRange(bytes.Length, 0, WireLimits.MaxLaterFields);
        var received = Assert.IsType<ReportProtocol.Reported>(WireCodec.DecodeNumbered(bytes));
        Assert.Equal(ReportProtocol.MaxSlowCommands, received.SlowLog!.Commands.Length);
    }

    [Fact]
    public async Task A_node_that_is_not_in_the_ring_is_refused()
    {
        var (status, _, body) = await node.Get("/page/api/slow-log?node=nobody");
        Assert.Equal((int)HttpStatusCode.NotFound, status);
        Assert.Contains("not in the ring", body, StringComparison.Ordinal);
    }

    private RawRedis LoggingEverything()
    {
        var redis = new RawRedis(node.RedisPort);
        Assert.Equal("+OK", redis.Say("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1000"));
        return redis;
    }

    private async Task<List<string>> Commands()
    {
        var logs = JsonSerializer.Deserialize<JsonElement>((await node.Get("/page/api/slow-log")).Body);
        return
        [
            .. from command in logs.GetProperty("nodes")[0].GetProperty("commands").EnumerateArray()
               let words = command.GetProperty("words").EnumerateArray()
               select string.Join(' ', words.Select(word => Encoding.UTF8.GetString(word.GetBytesFromBase64()))),
        ];
    }
}
