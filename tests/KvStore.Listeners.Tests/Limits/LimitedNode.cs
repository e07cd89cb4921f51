using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Ports;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Limits;

/// <summary>A single node with a small limit on values, both listeners, a strong bucket and the internal buckets.</summary>
public sealed class LimitedNode : NodeFixture
{
    public const int Limit = 4096;

    public LimitedNode() => Settings = [$"kv-store.limits.value-bytes={Limit}"];

    internal KeyValueGateway Gateway => Spaces.Gateway;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await ChangeBuckets(
            new BucketChange.Create(BucketName.Create("strong"), BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false)),
            FunctionBucket.CreationIn(Node.Ring.Buckets), RestoreBucket.CreationIn(Node.Ring.Buckets));
    }

    /// <summary>Sends the commands on one connection, and returns the first error, or else the last reply.</summary>
    public string Redis(string bucket, params string[][] commands)
    {
        using var redis = new RawRedis(RedisPort);
        Assert.Equal("+OK\r\n", redis.Ask("KV.USE", bucket));
        var replies = Array.ConvertAll(commands, redis.Ask);
        return Array.Find(replies, reply => reply[0] == '-') ?? replies[^1];
    }

    /// <summary>Returns the body of an error, or null for success.</summary>
    public async Task<string?> Send(HttpMethod method, string url, byte[]? body = null, bool ifAbsent = false)
    {
        using var request = new HttpRequestMessage(method, url) { Content = body is null ? null : new ByteArrayContent(body) };
        if (ifAbsent) request.Headers.Add("If-None-Match", "*");
        using var response = await Http.SendAsync(request);
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync();
    }

    /// <summary>Writes a key as <c>kv restore</c> does. Returns the error, or null for success.</summary>
    public Task<string?> Restore(string bucket, string key, string value) =>
        Send(HttpMethod.Post, $"/v1/restore/keys?bucket={bucket}", Batch(bucket, key, value));

    public static byte[] Batch(string bucket, string key, string value)
    {
        var name = Key.Create(Encoding.Latin1.GetBytes(key));
        var restored = new RestoredKey(name, [new(Encoding.ASCII.GetBytes(value))], Version: bucket == "strong" ? 1u : 0u);
        return RestoreCodec.Encode(new RestoreBatch([restored], Replaces: true));
    }
}
