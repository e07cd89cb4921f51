using StackExchange.Redis;

namespace KvStore.Smoke;

/// <summary>Tests that need a process of their own. Each uses one node, because starting nodes takes most of the time.</summary>
public sealed class SingleNodeSpec
{
    [Fact]
    public async Task A_Redis_client_is_served_over_TLS()
    {
        await using var cluster = await RealCluster.Up(nodes: 1, TestPorts.OffsetOf(nameof(SingleNodeSpec)), "--tls");
        await using var redis = await RedisClients.Connect(cluster.RespPort(1), cluster.Certificate("ca.pem"));

        Assert.True(await redis.GetDatabase().StringSetAsync("fruit", "apple"));

        Assert.Equal("apple", (string?)await redis.GetDatabase().StringGetAsync("fruit"));
    }

    [Fact]
    public async Task A_failure_keeps_its_exit_code_when_the_output_goes_to_a_full_disk()
    {
        const string command = """exec dotnet "$0" status --json --no-such-option > /dev/full""";

        var ended = await Programs.Run("sh", ["-c", command, Programs.Cli]);

        Assert.Equal(2, ended.ExitCode);
    }

    [Fact]
    public async Task A_write_of_a_Redis_Cluster_client_survives_kill_9_and_the_node_then_stops_gracefully()
    {
        const string settings = "kv-store { listeners.resp.cluster.enabled = on, quorum { n = 1, r = 1, w = 1 } }";
        await using var group = await NodeGroup.Up(nodes: 1, TestPorts.OffsetOf(nameof(SingleNodeSpec)), settings);
        await using (var redis = await RedisClients.Connect(group[1].ClusterPort))
        {
            Assert.Equal(ServerType.Cluster, Assert.Single(redis.GetServers()).ServerType);
            Assert.Equal(1, await redis.GetDatabase().StringIncrementAsync("visits"));
        }

        await group[1].Kill();
        await group.Restart(1);

        Assert.Equal("1", await group.Ask(1, "GET", "visits"));
        Assert.Contains("after a stop that was not clean", group.Log(1), StringComparison.Ordinal);
        Assert.Equal(0, await group[1].Stop());
    }
}
