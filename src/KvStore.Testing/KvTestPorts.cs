namespace KvStore.Testing;

/// <summary>The addresses at which other clients reach a node of a <see cref="KvTestCluster"/>. They need no password.</summary>
public sealed class KvTestPorts
{
    internal KvTestPorts(Uri redis, Uri http, Uri dynamoDb)
    {
        RedisPort = redis.Port;
        Http = http;
        DynamoDb = dynamoDb;
    }

    /// <summary>The Redis port as HOST:PORT, which is also a configuration for StackExchange.Redis.</summary>
    public string Redis => $"127.0.0.1:{RedisPort}";

    /// <summary>The base address of the HTTP API.</summary>
    public Uri Http { get; }

    /// <summary>The service URL for an AWS SDK. Any access key is accepted.</summary>
    public Uri DynamoDb { get; }

    internal int RedisPort { get; }
}
