using KvStore.Core.Calls;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Redis.Ordering;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>The checkers find that the replies to concurrent pipelines are those of one server.</summary>
public sealed class PipelineOrderSpec
{
    private const int Connections = 5;

    /// <summary>Small clusters start faster.</summary>
    private const string FewPartitions = "kv-store.cluster.partitions = 64";

    public static TheoryData<int> Seeds => [.. LongForm.Seeds(TestLength.Of(32, 3000))];

    [Fact]
    public void In_an_available_bucket() => Run((world, cluster) => CheckBoth(world, cluster, RedisCluster.Default));

    [Fact]
    public void In_a_strong_bucket() => Run((world, cluster) => CheckBoth(world, cluster, RedisCluster.Strong));

    /// <summary>The nodes of a simulated cluster have one, two and three shards.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Seeds))]
    public void In_clusters_of_any_size(int seed)
    {
        int[] sizes = [1, 3, 4, 5];
        var bucket = seed / sizes.Length % 2 == 0 ? RedisCluster.Default : RedisCluster.Strong;
        var usesClusterPort = bucket == RedisCluster.Default && seed / (2 * sizes.Length) % 2 == 1;
        Run(sizes[seed % sizes.Length], Check, (ulong)seed, FewPartitions);

        Task Check(World world, RedisCluster cluster) =>
            usesClusterPort ? CheckBoth(world, ConnectToClusterPorts(cluster)) : CheckBoth(world, cluster, bucket);
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void While_a_node_has_a_full_disk(string bucket) => Run(async (world, cluster) =>
    {
        cluster.Nodes.ReportFullDisk(2);
        await cluster.Ask(bucket, "MSET a 1 b 1 c 1 d 1");
        await world.Delay(5 * Second);

        await CheckBoth(world, cluster, bucket);
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Among_the_nodes_that_remain_after_a_crash(string bucket) => Run(async (world, cluster) =>
    {
        cluster.Nodes.Crash(2, CrashKind.Silent);
        await world.Delay(15 * Second);

        await CheckLongHistory(world, await Connect(cluster, nodes: 2, bucket));
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void While_a_node_joins(string bucket) => Run(nodes: 3, async (world, cluster) =>
    {
        var connections = await Connect(cluster, nodes: 3, bucket);
        cluster.Nodes.Add(FewPartitions);
        await world.Delay(5 * Second);
        var joining = Join();
        var load = new CrossedLoad(world.Random.Next);

        while (!joining.IsCompleted)
        {
            Assert.Null(SerialSearch.Check(await load.Run(connections[..3])));
            await cluster.Think(20);
        }

        await joining;

        async Task Join()
        {
            await cluster.Nodes.CommitStaged(0, ring => ring.Members.Length == 4);
            await cluster.Nodes.Settled();
        }
    }, settings: FewPartitions);

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void While_a_leader_restarts_as_planned(string bucket) => Run(nodes: 3, async (world, cluster) =>
    {
        var connections = await Connect(cluster, nodes: 2, bucket);
        var restarting = Restart();
        var load = new CrossedLoad(world.Random.Next);

        while (!restarting.IsCompleted)
        {
            Assert.Null(SerialSearch.Check(await load.Run(connections[..4])));
            await cluster.Think(100);
        }

        await restarting;

        async Task Restart()
        {
            await world.Delay(Second / 2);
            await cluster.Nodes.Stop(2);
            await cluster.Nodes.Start(2);
            await world.Delay(2 * Second);
        }
    }, settings: FewPartitions);

    private static async Task CheckBoth(World world, RedisCluster cluster, string bucket) =>
        await CheckBoth(world, await Connect(cluster, cluster.Nodes.Count, bucket));

    private static async Task CheckBoth(World world, List<RecordedConnection> connections)
    {
        await CheckLongHistory(world, connections);
        var load = new CrossedLoad(world.Random.Next);
        for (var round = 0; round < 30; round++) Assert.Null(SerialSearch.Check(await load.Run(connections[..4])));
    }

    private static async Task CheckLongHistory(World world, List<RecordedConnection> connections)
    {
        var history = await new OrderLoad(connections, world.Random.Next).Run(pipelines: 20);
        Assert.All(history, call => Assert.Equal(RequestResult.Done, call.Result));
        var violations = OrderChecker.Check(history);
        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    private static List<RecordedConnection> ConnectToClusterPorts(RedisCluster cluster) =>
    [
        .. Enumerable.Range(0, Connections).Select(number =>
            new RecordedConnection(number, cluster.ConnectToClusterPort(number % cluster.Nodes.Count), () => cluster.World.Now)),
    ];

    private static async Task<List<RecordedConnection>> Connect(RedisCluster cluster, int nodes, string bucket)
    {
        List<RecordedConnection> connections = [];
        for (var number = 0; number < Connections; number++)
        {
            var port = await cluster.Connect(number % nodes, bucket);
            connections.Add(new RecordedConnection(number, port, () => cluster.World.Now));
        }

        return connections;
    }
}
