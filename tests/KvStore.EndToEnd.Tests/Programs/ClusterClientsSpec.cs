using System.Diagnostics;
using System.Net;
using StackExchange.Redis;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests StackExchange.Redis, ioredis and redis-py in cluster mode. Each client is given one node, connects once, and increments
/// its keys in rounds.
/// </summary>
[Trait("Part", "programs")]
public sealed class ClusterClientsSpec
{
    /// <summary>
    /// Slots move off a slow node, and new nodes on a busy machine can find each other slow. Here only the membership moves them.
    /// </summary>
    private const string Settings =
        "kv-store { listeners.resp.cluster.enabled = on, cluster.partitions = 64, timeouts.slow-node = 1m }";

    private const int KeysOfEach = 32;
    private static readonly RedisKey[] Keys = [.. Enumerable.Range(0, KeysOfEach).Select(i => (RedisKey)$"dotnet:{i}")];

    [Fact]
    public async Task Redis_cli_follows_the_redirections_of_the_cluster_port()
    {
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(ClusterClientsSpec)), Settings);
        await UntilAllKnow(group);
        for (var node = 1; node <= 3; node++)
            Assert.Equal($"{node}", (await Programs.RedisCli(group[node].ClusterPort, "-c", "INCR", "visits")).Output);
        Assert.Equal("3", await group.Redis(1, "GET", "visits"));
    }

    [Fact]
    public async Task Cluster_clients_follow_a_node_that_joins_and_one_that_is_killed_while_the_Redis_port_stays_as_it_was()
    {
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(ClusterClientsSpec)), Settings);
        await UntilAllKnow(group);
        using var ioredis = new Script("node", "artifacts/real-clients/cluster.mjs", group[1].ClusterPort);
        using var python = new Script(
            "/usr/bin/python3", "tests/KvStore.EndToEnd.Tests/RealClients/cluster.py", group[1].ClusterPort);
        await using var dotnet = await Connect(group[1].ClusterPort);
        var rounds = 0;
        Assert.All(await RoundOfAll(), line => Assert.Equal(AtAllNodes(), line));

        var fourth = group.Join(Settings);
        await RingChanges.UntilStaged(group[1].Api);
        await RingChanges.Commit(group[1].Api);
        await fourth.UntilReady();
        await UntilAllKnow(group);
        await Waiting.Until(RoundFindsAll, "all clients have found the new node");
        await RingChanges.UntilSettled(group[1].Api);

        await group[2].Kill();
        await UntilAllKnow(group);
        await Waiting.Until(RoundFindsAll, "all clients do without the dead node");

        var servers = Ports(group).Select(port => dotnet.GetServer(IPAddress.Loopback, port)).ToList();
        var listed = await servers.ToAsyncEnumerable().SelectMany(server => server.KeysAsync(pattern: "dotnet:*"))
            .Select(key => $"{key}").ToListAsync();
        Assert.Equal(Keys.Select(key => $"{key}").Order(), listed.Order());
        Assert.Equal(
            3 * KeysOfEach,
            (await Task.WhenAll(servers.Select(server => server.ExecuteAsync("KEYS", "*")))).Sum(keys => keys.Length));
        Assert.Equal(3 * KeysOfEach, (await Task.WhenAll(servers.Select(server => server.DatabaseSizeAsync()))).Sum());

        await using var plain = await Connect(group[3].Ports.Resp);
        Assert.All(await plain.GetDatabase().StringGetAsync(Keys), count => Assert.Equal(rounds, (int)count));

        string AtAllNodes() => $"{rounds} at {string.Join(',', Ports(group))}";

        async Task<bool> RoundFindsAll() => (await RoundOfAll()).All(line => line == AtAllNodes());

        async Task<string[]> RoundOfAll()
        {
            rounds++;
            var results = await Task.WhenAll(Round(dotnet.GetDatabase()), ioredis.Round(), python.Round());
            Assert.All(
                results,
                line => Assert.True(line.StartsWith($"{rounds} at ", StringComparison.Ordinal), $"round {rounds}: {line}"));
            return results;
        }
    }

    private static List<int> Ports(NodeGroup group) =>
        [.. group.Nodes.Where(node => node.IsRunning).Select(node => node.ClusterPort)];

    private static async Task UntilAllKnow(NodeGroup group)
    {
        var running = group.Nodes.Where(node => node.IsRunning).ToList();
        foreach (var node in running)
        {
            await Waiting.Until(
                async () => (await Programs.RedisCli(node.ClusterPort, "CLUSTER", "NODES")).Output.Count('@') == running.Count,
                "a node knows who is there");
        }
    }

    private static Task<ConnectionMultiplexer> Connect(int port) =>
        ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{port},allowAdmin=true,defaultDatabase=0,connectTimeout=60000,syncTimeout=60000");

    private static async Task<string> Round(IDatabase database)
    {
        // One at a time: concurrent writes to a newly discovered node can make the client take it for a replica, because it
        // caches ServerEndPoint.SupportsPrimaryWrites without a lock (StackExchange.Redis issue 3089).
        var counts = new List<long>();
        foreach (var key in Keys) counts.Add(await database.StringIncrementAsync(key));
        var leaders = await Task.WhenAll(Keys.Select(key => database.IdentifyEndpointAsync(key)));
        return $"{string.Join(',', counts.Distinct())} at "
            + $"{string.Join(',', leaders.Select(leader => ((IPEndPoint)leader!).Port).Distinct().Order())}";
    }

    /// <summary>A client in another language, which runs one round for each line of input.</summary>
    private sealed class Script(string program, string file, int port) : IDisposable
    {
        private readonly Process _process = Process.Start(
            new ProcessStartInfo(program, [Path.Combine(Programs.Root, file), $"{port}", $"{KeysOfEach}"])
            {
                RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
            })!;

        /// <summary>Runs a round. Returns its output, or the reason why the client exited.</summary>
        public async Task<string> Round()
        {
            await _process.StandardInput.WriteLineAsync();
            return await _process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(2))
                ?? await _process.StandardError.ReadToEndAsync();
        }

        public void Dispose()
        {
            _process.Kill();
            _process.Dispose();
        }
    }
}
