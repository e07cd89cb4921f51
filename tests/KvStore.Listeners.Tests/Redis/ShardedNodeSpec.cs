namespace KvStore.Listeners.Tests.Redis;

/// <summary>Concurrent pipelines on a node whose coordinators, replicas and logs have several shards.</summary>
public sealed class ShardedNodeSpec : IAsyncLifetime
{
    private const int Clients = 6, Keys = 16, Rounds = 10;

    private readonly RespNode _node = new() { Settings = ["kv-store.node.shards = 3"] };

    [Fact]
    public async Task Each_client_reads_its_own_writes_and_each_increment_counts_once()
    {
        foreach (var bucket in new[] { "default", RespNode.Strong })
        {
            var counts = await Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Task.Factory.StartNew(
                () => Run(bucket, client), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
            foreach (var key in counts.SelectMany(replies => replies).GroupBy(reply => reply.Key, reply => reply.Count))
                Assert.Equal(Enumerable.Range(1, Clients * Rounds).Select(count => $":{count}\r\n").Order(), key.Order());
        }
    }

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    private List<(int Key, string Count)> Run(string bucket, int client)
    {
        using var redis = new RawRedis(_node.RedisPort);
        Assert.Equal("+OK\r\n", redis.Ask("KV.USE", bucket));
        var counts = new List<(int, string)>();
        for (var round = 0; round < Rounds; round++)
        {
            redis.SendTogether([.. Enumerable.Range(0, Keys).SelectMany<int, string[]>(key =>
                [["SET", $"{client}-{key}", $"{round}{key:D2}"], ["GET", $"{client}-{key}"], ["INCR", $"count-{key}"]])]);
            for (var key = 0; key < Keys; key++)
            {
                Assert.Equal($"+OK\r\n$3\r\n{round}{key:D2}\r\n", redis.Receive() + redis.Receive());
                counts.Add((key, redis.Receive()));
            }
        }
        return counts;
    }
}
