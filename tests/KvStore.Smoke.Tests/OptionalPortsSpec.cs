namespace KvStore.Smoke;

/// <summary>Uses the Redis ports that a setting enables: the one with TLS, and the one for Redis Cluster clients.</summary>
public sealed class OptionalPortsSpec
{
    [Fact]
    public async Task A_Redis_client_is_served_over_TLS_by_nodes_that_replicate_over_TLS()
    {
        await using var cluster = await RealCluster.Up(nodes: 2, TestPorts.OffsetOf(nameof(OptionalPortsSpec)), "--tls");
        await using var writer = await RedisClients.Connect(cluster.RespPort(1), cluster.Certificate("ca.pem"));
        await using var reader = await RedisClients.Connect(cluster.RespPort(2), cluster.Certificate("ca.pem"));

        Assert.True(await writer.GetDatabase().StringSetAsync("fruit", "apple"));

        Assert.Equal("apple", (string?)await reader.GetDatabase().StringGetAsync("fruit"));
    }

    [Fact]
    public async Task A_Redis_Cluster_client_and_a_plain_one_see_the_same_keys()
    {
        const string settings = "kv-store { listeners.resp.cluster.enabled = on, quorum { n = 1, r = 1, w = 1 } }";
        await using var group = await NodeGroup.Up(nodes: 1, TestPorts.OffsetOf(nameof(OptionalPortsSpec)), settings);
        await using var redis = await RedisClients.Connect(group[1].ClusterPort);

        Assert.Equal(1, await redis.GetDatabase().StringIncrementAsync("visits"));

        Assert.Equal(StackExchange.Redis.ServerType.Cluster, Assert.Single(redis.GetServers()).ServerType);
        Assert.Equal("1", await group.Ask(1, "GET", "visits"));
    }
}
