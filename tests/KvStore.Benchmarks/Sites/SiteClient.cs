using System.Net;
using System.Net.Sockets;
using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Sites;

/// <summary>A connection to one node, for one kind of request. Every write sets its key to 1. Not thread-safe.</summary>
internal sealed class SiteClient(RealNode node, SiteRequestKind kind) : IDisposable
{
    private const int StoredKeys = 64;
    private const string Table = "\"TableName\":\"sites\"";

    private RespConnection? _redis;
    private DynamoDbConnection? _tables;

    public RealNode Node => node;

    public SiteRequestKind Kind => kind;

    private RespConnection Redis => _redis ??= Request.Connect(node.Ports.RespEndpoint, kind == SiteRequestKind.StrongSet);

    private DynamoDbConnection Tables =>
        _tables ??= new DynamoDbConnection(new IPEndPoint(IPAddress.Loopback, node.Ports.DynamoDb));

    /// <summary>Creates the table, and the keys and items that the reads ask for.</summary>
    public static void Prepare(RealNode node)
    {
        using var client = new SiteClient(node, SiteRequestKind.Set);
        client.Tables.Call("CreateTable", $$"""
            { {{Table}},"BillingMode":"PAY_PER_REQUEST","AttributeDefinitions":[{"AttributeName":"p","AttributeType":"S"}],
            "KeySchema":[{"AttributeName":"p","KeyType":"HASH"}]}
            """);
        for (var i = 0; i < StoredKeys; i++)
        {
            client.Redis.Require("SET", $"stored{i}", "1");
            client.PutItem($"stored{i}");
        }
    }

    /// <summary>Connects now, so that the first request does not have to.</summary>
    public void Open() => _ = kind is SiteRequestKind.PutItem or SiteRequestKind.EventualGetItem ? Tables.Socket : Redis.Socket;

    /// <summary>Writes the key, or reads a stored one. Returns the error, or null.</summary>
    public string? Send(string key)
    {
        var stored = $"stored{Random.Shared.Next(StoredKeys)}";
        try
        {
            switch (kind)
            {
                case SiteRequestKind.PutItem:
                    PutItem(key);
                    return null;
                case SiteRequestKind.EventualGetItem: return HasItem(stored, "false") ? null : "missing";
                case SiteRequestKind.GetFromOneReplica: return Redis.Call("KV.GET", stored, "R", "1").Error;
                case SiteRequestKind.Increment: return Redis.Call("INCR", key).Error;
                default: return Redis.Call("SET", key, "1").Error;
            }
        }
        catch (Exception cause) when (cause is IOException or SocketException or TimeoutException)
        {
            Dispose();
            return $"{kind} {cause.Message}";
        }
    }

    /// <summary>Returns how often the write of a key was applied.</summary>
    public long ReadBack(string key)
    {
        if (kind == SiteRequestKind.PutItem) return HasItem(key, "true") ? 1 : 0;
        var answer = Redis.Call("GET", key);
        return answer.Error is null ? Request.NumberIn(answer) ?? 0 : throw new IOException($"GET {key} failed: {answer.Error}");
    }

    public void Dispose()
    {
        _redis?.Dispose();
        _tables?.Dispose();
        _redis = null;
        _tables = null;
    }

    private void PutItem(string key) => Tables.Call("PutItem", $$"""{ {{Table}},"Item":{"p":{"S":"{{key}}"},"n":{"N":"1"} } }""");

    private bool HasItem(string key, string consistent) => Tables
        .Call("GetItem", $$"""{ {{Table}},"Key":{"p":{"S":"{{key}}"} },"ConsistentRead":{{consistent}} }""")
        .Contains(key, StringComparison.Ordinal);
}
