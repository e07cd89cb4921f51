using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;

namespace KvStore.EndToEnd;

/// <summary>
/// Numbered records, each stored as a key, a strong key, an item and an event. A record's value follows from its number, so any
/// request can be repeated, and every reply can be checked. Thread-safe.
/// </summary>
internal sealed class EveryKindOfData(RealCluster cluster, KvClient client) : IAsyncDisposable
{
    private static readonly HttpClient Http = new();
    private static readonly JournalLayout Layout = new(Slices: 8, IndexesAll: true);
    private static readonly BucketName Events = BucketName.Create("journal");
    private static readonly string[] Buckets = ["default", "locks"];

    /// <summary>Requests go to the nodes up to this number in turn.</summary>
    public int Nodes { get; set; } = 1;

    public static async Task<EveryKindOfData> Open(RealCluster cluster) => new(
        cluster, await KvClient.ConnectAsync([cluster.Contact(1)], new KvClientOptions { ConnectTimeout = Waiting.HangGuard }));

    public async Task Create()
    {
        await cluster.Api(1).Put("buckets/locks?policy=strong");
        await cluster.Api(1).Put("buckets/journal?policy=strong");
        await Repeat(0, async _ =>
            (await client.Strong(Events).PutAsync(JournalLayout.MarkerKey, Layout.Encode())).Status == StrongStatus.Done);
        await Table(0, "CreateTable", """
            "KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],"BillingMode":"PAY_PER_REQUEST",
            "AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"N"}]
            """);
    }

    public Task Write(int first, int count) => Task.WhenAll(Enumerable.Range(first, count).Select(async number =>
    {
        var id = Key.Of($"id{number}");
        var value = ValueOf(number);
        foreach (var bucket in Buckets) await Redis(number, bucket, "SET", $"k{number}", value);
        await Table(number, "PutItem", $"\"Item\":{JsonSerializer.Serialize(new { pk = KeyOf(number), v = new { S = value } })}");
        var write = new JournalWrite(id, new UniqueId(1, 1), 1, 1, [new JournalEvent(1, [], Encoding.ASCII.GetBytes(value))]);
        var reply = await Journal(new AppendEvents(SliceOf(id), Layout.IndexesAll, [write]));
        Assert.Equal(AppendOutcome.Done, AppendEvents.ReadReply(reply)[0].Outcome);
    }));

    public Task Check(int first, int count) => Parallel.ForAsync(first, first + count, async (number, _) =>
        Assert.Equal(Enumerable.Repeat<string?>(ValueOf(number), 4), await Read(number)));

    /// <summary>Returns the value of each kind, or null where it is missing.</summary>
    public async Task<string?[]> Read(int number)
    {
        var id = Key.Of($"id{number}");
        var key = JsonSerializer.Serialize(new { pk = KeyOf(number) });
        var found = await Table(number, "GetItem", $"\"ConsistentRead\":true,\"Key\":{key}");
        var row = GetRows.ReadReply(await Journal(new GetRows(SliceOf(id), [JournalKeys.Event(id, 1)])))[0];
        return
        [
            await Redis(number, Buckets[0], "GET", $"k{number}"), await Redis(number, Buckets[1], "GET", $"k{number}"),
            found.TryGetProperty("Item", out var item) ? item.GetProperty("v").GetProperty("S").GetString() : null,
            row is null ? null : Encoding.ASCII.GetString(JournalEvent.Decode(1, row, out _).Payload.Span),
        ];
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();

    private static object KeyOf(int number) => new { N = $"{number}" };

    /// <summary>It hardly compresses, so that the records fill many blocks.</summary>
    private static string ValueOf(int number) => string.Concat(
        Enumerable.Range(16 * number, 16).Select(part => Convert.ToBase64String(SHA512.HashData(BitConverter.GetBytes(part)))));

    private static BucketKey SliceOf(Key id) => new(Events, JournalKeys.Slice(Layout.SliceOf(id.Span)));

    private async Task<string?> Redis(int turn, string bucket, params string[] command)
    {
        RedisReply reply = null!;
        await Repeat(turn, async node =>
        {
            using var connection = await RespClient.Connect(cluster.RespPort(node));
            reply = await connection.Ask("KV.USE", bucket);
            if (reply.Error is null) reply = await connection.Ask(command);
            return !TransientErrors.Includes(reply.Error);
        });
        Assert.True(reply.Error is null, reply.Text);
        return reply.Text;
    }

    private async Task<JsonElement> Table(int turn, string operation, string members)
    {
        var text = "";
        await Repeat(turn, async node =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, cluster.DynamoDbEndpoint(node));
            request.Content = new StringContent($"{{\"TableName\":\"records\",{members}}}", null, "application/x-amz-json-1.0");
            request.Headers.Add("X-Amz-Target", $"DynamoDB_20120810.{operation}");
            request.Headers.Add("X-Amz-Date", "20250101T000000Z");
            request.Headers.TryAddWithoutValidation(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=any/20250101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0");
            using var response = await Http.SendAsync(request);
            text = await response.Content.ReadAsStringAsync();
            if (response.IsSuccessStatusCode || text.Contains("Table already exists", StringComparison.Ordinal)) return true;
            Assert.Matches("ThrottlingException|InternalServerError", text);
            return false;
        });
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    private async Task<ReadOnlyMemory<byte>> Journal(SortedRequest request)
    {
        ReadOnlyMemory<byte> reply = default;
        await Repeat(0, async _ =>
        {
            var outcome = await client.Send(request, CancellationToken.None);
            Assert.False(outcome.IsRefused, outcome.Problem);
            reply = outcome.Raw;
            return outcome.Status == WriteStatus.Done;
        });
        return reply;
    }

    private Task Repeat(int turn, Func<int, Task<bool>> attempt) => Waiting.Until(
        async () =>
        {
            try
            {
                return await attempt(1 + (turn++ % Nodes));
            }
            catch (Exception down) when (down is IOException or SocketException or HttpRequestException)
            {
                return false;
            }
        },
        "a request succeeds");
}
