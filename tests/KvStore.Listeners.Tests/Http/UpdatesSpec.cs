using System.Globalization;
using System.Net;
using KvStore.TestSupport.Redis;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Increments and conditions over HTTP, by many clients at once, in each kind of bucket.</summary>
public sealed class UpdatesSpec(HttpNode node) : IClassFixture<HttpNode>
{
    public static TheoryData<string> Policies => ["siblings", "lww", "strong"];

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Each_increment_gets_a_sum_of_its_own(string policy)
    {
        var key = await KeyIn(policy, "visits");
        var sums = await AtOnce(_ => Ask("POST", $"{key}?increment=1"));
        Assert.Equal(Enumerable.Range(1, 16), sums.Select(sum => int.Parse(sum.Body, CultureInfo.InvariantCulture)).Order());
        Assert.Equal((200, "-4"), await Ask("POST", $"{key}?increment=-20"));
        Assert.Equal((200, "-4"), await Ask("GET", key));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Of_writes_on_the_same_condition_one_wins_and_returns_a_usable_ETag(string policy)
    {
        var key = await KeyIn(policy, "owner");
        var condition = "If-None-Match: *";
        for (var round = 0; round < 5; round++)
        {
            var answers = await AtOnce(client => node.Put($"{key}?ttl=3600", $"{client}", condition));
            var won = Assert.Single(answers, answer => answer.Status != 412);
            Assert.Equal((200, won.Tag, $"{Array.IndexOf(answers, won)}"), await node.Get(key));
            condition = $"If-Match: {won.Tag}";
        }
        Assert.Equal(204, Assert.Single(await AtOnce(_ => Ask("DELETE", key, condition)), answer => answer.Status != 412).Status);
        Assert.Equal(204, (await node.Put(key, "", "If-None-Match: *")).Status);
        Assert.Equal((200, ""), await Ask("GET", key));
    }

    [Theory]
    [InlineData("milk", "?increment=1", 409)]
    [InlineData("9223372036854775807", "?increment=1", 409)]
    [InlineData("1", "", 400)]
    [InlineData("1", "?increment=1.5", 400)]
    [InlineData("1", "?increment=1&increment=2", 400)]
    [InlineData("1", "?increment=1&ttl=5", 400)]
    [InlineData("1", "?increment=1", 400, "If-None-Match: *")]
    public async Task An_increment_that_is_refused_changes_nothing(
        string value, string query, int status, params string[] headers)
    {
        var (_, tag) = await node.Put("/v1/keys/kept", value);
        var refused = await Ask("POST", $"/v1/keys/kept{query}", headers);
        Assert.Equal(status, refused.Status);
        Assert.Contains("Nothing was ", refused.Body, StringComparison.Ordinal);
        Assert.Equal((200, tag, value), await node.Get("/v1/keys/kept"));
    }

    [Theory]
    [InlineData("uploaded", false)]
    [InlineData("uploaded-if-absent", true)]
    public async Task A_time_to_live_begins_after_the_upload(string key, bool ifAbsent)
    {
        using var patient = new SocketsHttpHandler { Expect100ContinueTimeout = HangGuard.Timeout };
        using var http = new HttpClient(patient) { BaseAddress = node.Http.BaseAddress };
        using var body = new LateContent();
        using var put = new HttpRequestMessage(HttpMethod.Put, $"/v1/keys/{key}?ttl=3600") { Content = body };
        put.Headers.ExpectContinue = true;
        if (ifAbsent) put.Headers.Add("If-None-Match", "*");

        using var answer = await http.SendAsync(put);

        Assert.Equal(204, (int)answer.StatusCode);
        using var redis = new RawRedis(node.RedisPort);
        var expiresAt = long.Parse(redis.Ask("PEXPIRETIME", key).AsSpan(1).TrimEnd(), CultureInfo.InvariantCulture);
        Assert.InRange(expiresAt, body.SentAt + 3_600_000, long.MaxValue);
    }

    private static Task<T[]> AtOnce<T>(Func<int, Task<T>> client) => Task.WhenAll(Enumerable.Range(0, 16).Select(client));

    private async Task<string> KeyIn(string policy, string key)
    {
        Assert.Equal(200, (await node.Put($"/v1/buckets/{policy}-{key}?policy={policy}&n=1", "")).Status);
        return $"/v1/buckets/{policy}-{key}/keys/{key}";
    }

    private async Task<(int Status, string Body)> Ask(string method, string url, params string[] headers)
    {
        using var answer = await node.Send(method, url, null, headers);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>A body that is sent once the clock has advanced, after the node has asked for it.</summary>
    private sealed class LateContent : HttpContent
    {
        public long SentAt { get; private set; }

        private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            var askedAt = Now;
            await HangGuard.Until(() => Now > askedAt, "the clock advances");
            SentAt = Now;
            await stream.WriteAsync("v"u8.ToArray());
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 1;
            return true;
        }
    }
}
