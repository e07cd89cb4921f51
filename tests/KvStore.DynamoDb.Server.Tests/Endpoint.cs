using System.IO.Compression;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Sends raw requests to a DynamoDB endpoint on loopback. Their time is <see cref="SignedAt"/>.</summary>
internal sealed class Endpoint(Uri address)
{
    public static readonly DateTimeOffset SignedAt = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private const string Time = "20250101T000000Z", Scope = "20250101/us-east-1/dynamodb/aws4_request",
        Signed = "host;x-amz-date;x-amz-target";

    /// <summary>An oversized body must wait for its refusal, however late: sending it may end in a reset instead.</summary>
    private static readonly HttpClient Http =
        new(new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = TimeSpan.FromMinutes(1) });

    public Uri Address => address;

    /// <summary>The access key that signs the requests. Without one, their signature is well-formed, but not valid.</summary>
    public (string Id, string Secret)? Key { get; init; }

    public Task<Answer> Send(string operation, string body, Action<HttpRequestMessage>? change = null) =>
        Send(operation, Encoding.UTF8.GetBytes(body), change);

    public Task<Answer> Send(string operation, byte[] body, Action<HttpRequestMessage>? change) => Send(request =>
    {
        request.Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/x-amz-json-1.0") } };
        var target = $"{(operation is "DescribeStream" or "GetRecords" or "GetShardIterator" or "ListStreams"
            ? "DynamoDBStreams" : "DynamoDB")}_20120810.{operation}";
        request.Headers.Add("X-Amz-Target", target);
        request.Headers.Add("X-Amz-Date", Time);
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"AWS4-HMAC-SHA256 Credential={Key?.Id ?? "any"}/{Scope}, SignedHeaders={Signed}, Signature={Sign(target, body)}");
        change?.Invoke(request);
    });

    public async Task<Answer> Send(Action<HttpRequestMessage> prepare)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, address);
        prepare(request);
        using var response = await Http.SendAsync(request);
        if (!response.Content.Headers.ContentEncoding.Contains("gzip"))
            return new Answer((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        var sent = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal($"{Crc32.HashToUInt32(sent)}", response.Headers.GetValues("x-amz-crc32").Single());
        using var text = new StreamReader(new GZipStream(new MemoryStream(sent), CompressionMode.Decompress));
        return new Answer((int)response.StatusCode, await text.ReadToEndAsync(), IsCompressed: true);
    }

    /// <summary>Sends a request that must succeed. Single quotes in the body stand for double quotes.</summary>
    public async Task<JsonNode> Do(string operation, string body)
    {
        var answer = await Send(operation, body.Replace('\'', '"'));
        Assert.True(answer.Status == 200, $"{operation}: {answer}");
        return answer.Json;
    }

    /// <summary>Returns the error of a request that must fail. Single quotes in the body stand for double quotes.</summary>
    public async Task<string> Refuse(string operation, string body) => (await Send(operation, body.Replace('\'', '"'))).Error;

    /// <summary>Creates a table whose key is the string attribute id.</summary>
    public Task<JsonNode> CreateTable(string name, string more = "") => Do("CreateTable", $$"""
        {'TableName':'{{name}}','BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'id','KeyType':'HASH'}],
        'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}]{{more}} }
        """);

    private string Sign(string target, byte[] body)
    {
        if (Key is not { Secret: var secret }) return "0";
        var request = $"POST\n/\n\nhost:{address.Authority}\nx-amz-date:{Time}\nx-amz-target:{target}\n\n{Signed}\n{Hash(body)}";
        string[] texts = [.. Scope.Split('/'), $"AWS4-HMAC-SHA256\n{Time}\n{Scope}\n{Hash(Encoding.UTF8.GetBytes(request))}"];
        return Convert.ToHexStringLower(texts.Aggregate(
            Encoding.UTF8.GetBytes($"AWS4{secret}"), (key, text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text))));

        static string Hash(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
    }
}

/// <summary>The status and the body of a reply.</summary>
internal sealed record Answer(int Status, string Body, bool IsCompressed = false)
{
    public JsonNode Json => JsonNode.Parse(Body.Length == 0 ? "{}" : Body)!;

    /// <summary>The error's name and message.</summary>
    public string Error => Json["__type"] is { } type
        ? $"{((string)type!).Split('#')[1]}: {Json["message"] ?? Json["Message"]}"
        : $"no error: {Body}";
}
