namespace KvStore.EndToEnd;

/// <summary>
/// Checks that pinned versions of common Redis clients, and redis-benchmark, work as they do with redis-server.
/// eng/install-test-tools installs them.
/// </summary>
[Trait("Part", "programs")]
public sealed class RealClientsSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task Ioredis_and_node_redis_behave_as_they_do_against_redis_server()
    {
        using var redis = await RedisServer.Start();
        var compared = await Programs.Run(
            "node", [Programs.NodeScript("compare.mjs"), $"{redis.Port}", $"{Cluster.RespPort(2)}"]);
        Assert.True(compared.ExitCode == 0, $"{compared.Output}\n{compared.Errors}");
        Assert.Matches(@"^ioredis: (\d+) of \1 alike\nnode-redis: (\d+) of \2 alike$", compared.Output);
    }

    [Fact]
    public async Task Redis_benchmark_runs_to_its_end()
    {
        var ended = await Programs.Run(
            "redis-benchmark", ["-p", $"{Cluster.RespPort(1)}", "-t", "set,get,incr,mset", "-n", "500", "-c", "10", "--csv"]);
        Assert.Equal(0, ended.ExitCode);
        var rows = ended.Output.Split('\n').Select(line => line.Split(',')[0].Trim('"')).Where(name => name is not ("test" or ""))
            .ToList();
        Assert.Equal(["SET", "GET", "INCR", "MSET (10 keys)"], rows);
        Assert.DoesNotContain("rror", ended.Output + ended.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_side_cache_of_node_redis_follows_writes_at_another_node()
    {
        Assert.Equal(
            new Ended(0, "ok", ""),
            await Programs.Run("node", [Programs.NodeScript("cache.mjs"), $"{Cluster.RespPort(1)}", $"{Cluster.RespPort(3)}"]));
    }

    [Fact]
    public async Task A_rate_limiter_counts_exactly_through_all_nodes_and_functions_outlast_the_node_that_took_them()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(RealClientsSpec)));
        var limited = await Programs.Run(
            "node",
            [Programs.NodeScript("limiter.mjs"), .. Enumerable.Range(1, 3).Select(node => $"{cluster.RespPort(node)}")]);
        Assert.True(limited.ExitCode == 0, $"{limited.Output}\n{limited.Errors}");
        Assert.Equal("100 of 300 let through", limited.Output);

        static string Library(int by) =>
            $"#!lua name=counts\nredis.register_function('add', function(keys) return redis.call('incrby', keys[1], {by}) end)";
        Assert.Equal("counts", await cluster.Redis(1, "FUNCTION", "LOAD", Library(1)));
        Assert.Equal("1", await cluster.Redis(2, "FCALL", "add", "1", "k"));
        Assert.Equal("counts", await cluster.Redis(1, "FUNCTION", "LOAD", "REPLACE", Library(10)));
        Assert.Contains(
            "ran too long", await cluster.Redis(3, "EVAL", "redis.call('del', KEYS[1]) while true do end", "1", "k"),
            StringComparison.Ordinal);
        Assert.Equal("11", await cluster.Redis(2, "FCALL", "add", "1", "k"));
        await cluster.Kill(1);
        Assert.Contains("counts", await cluster.Redis(3, "FUNCTION", "LIST"), StringComparison.Ordinal);
    }
}
