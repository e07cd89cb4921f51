using Akka.Actor;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>
/// No request to the first node fails while the cluster changes. The end-to-end tests make the same changes, but cannot assert
/// this, because a stalled machine makes requests time out.
/// </summary>
public sealed class UninterruptedServiceSpec
{
    private const int Keys = 16;

    private static readonly string Partitions = $"kv-store.cluster.partitions = {TestLength.Partitions}";

    [Fact]
    [Trait("Run", "Release")]
    public void While_a_node_joins_and_another_leaves() => Serve(nodes: 3, async cluster =>
    {
        await Join(cluster.Nodes, members: 4);
        await Leave(cluster.Nodes, members: 3);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void While_one_node_grows_to_three() => Serve(nodes: 1, async cluster =>
    {
        await Join(cluster.Nodes, members: 2);
        await Join(cluster.Nodes, members: 3);
    });

    [Fact]
    [Trait("Run", "Long")]
    public void While_a_second_node_joins_and_leaves() => Serve(nodes: 1, async cluster =>
    {
        await Join(cluster.Nodes, members: 2);
        await Leave(cluster.Nodes, members: 1);
    });

    [Fact]
    public void While_a_node_restarts_in_order() => Serve(nodes: 3, async cluster =>
    {
        await cluster.Nodes.Stop(2);
        await cluster.World.Delay(Second);
        await cluster.Nodes.Start(2);
        await cluster.Nodes.Connected();
    });

    [Fact]
    [Trait("Run", "Release")]
    public void While_a_node_is_killed_and_replaced() => Serve(nodes: 3, async cluster =>
    {
        var nodes = cluster.Nodes;
        var owner = cluster.Nodes.Node(0)!.RingOwner;
        var lost = cluster.Nodes.Node(2)!.Settings.Id;
        nodes.Crash(2, CrashKind.Reset);
        nodes.Add(Partitions);
        await cluster.World.Delay(5 * Second);
        var status = await owner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Timeout.InfiniteTimeSpan);
        var joining = Assert.IsType<RingChange.Join>(Assert.Single(status.Staged)).Member.Id;
        await owner.Ask(new RingCommands.StageReplace(lost, joining), Timeout.InfiniteTimeSpan);
        await nodes.CommitStaged(0, ring => ring.IsChanging || ring.Members.All(member => member.Id != lost));
        await nodes.Settled();
    });

    /// <summary>Passwords are hashed outside the simulation, but reach the nodes like any change of an account.</summary>
    [Fact]
    public void While_an_account_is_changed() => Serve(nodes: 3, async cluster =>
    {
        var admin = await cluster.Connect(1);
        await admin.Expect("ACL SETUSER shop on ~cart:* +@read", "+OK");
        await admin.Expect("ACL SETUSER shop +@write", "+OK");
        await admin.Expect("ACL DELUSER shop", ":1");
    });

    private static async Task Join(SimulatedCluster nodes, int members)
    {
        nodes.Add(Partitions);
        await nodes.CommitStaged(0, ring => ring.Members.Length == members);
        await nodes.Settled();
    }

    private static async Task Leave(SimulatedCluster nodes, int members)
    {
        await nodes.StageLeave(via: 0, leaver: 1);
        await nodes.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == members);
        await nodes.Settled();
    }

    private static void Serve(int nodes, Func<RedisCluster, Task> change)
    {
        using var world = new World(new SimulationOptions { MaxSteps = 5_000_000 });
        var cluster = new RedisCluster(world, nodes);
        for (var node = 0; node < nodes; node++) cluster.Nodes.Set(node, Partitions);
        world.Run(async () =>
        {
            await cluster.Start();
            var table = new TableRequests(cluster.Nodes.Node(0)!.OpenTables(false), TableRequests.Things);
            await table.Create();
            var end = Change();
            await Task.WhenAll(
                end, UseKeys(cluster, RedisCluster.Default, end), UseKeys(cluster, RedisCluster.Strong, end),
                UseTable(cluster, table, end));
        });

        async Task Change()
        {
            await world.Delay(2 * Second);
            await change(cluster);
            await world.Delay(2 * Second);
        }
    }

    private static async Task UseKeys(RedisCluster cluster, string bucket, Task end)
    {
        var client = await cluster.Connect(0, bucket);
        var worker = await cluster.Connect(0, bucket);
        for (var step = 0; !end.IsCompleted; step++)
        {
            var key = step % Keys;
            var round = step / Keys + 1;
            worker.Send($"BLPOP jobs{key} 0");
            await client.Expect($"SET value{key} {round}", "+OK");
            await client.Expect($"GET value{key}", $"${round}");
            await client.Expect($"INCR counter{key}", $":{round}");
            await client.Expect($"RPUSH jobs{key} {round}", ":1");
            Assert.Equal($"*[$jobs{key} ${round}]", await worker.Next());
            await cluster.Think(TestLength.Of(100, 20));
        }
    }

    private static async Task UseTable(RedisCluster cluster, TableRequests table, Task end)
    {
        for (var step = 0; !end.IsCompleted; step++)
        {
            var key = TableRequests.Key($"item{step % Keys}");
            await table.Update(key, "ADD n :one", "':one':{'N':'1'}");
            Assert.Equal(step / Keys + 1, TableRequests.Number(await table.Get(key)));
            await cluster.Think(TestLength.Of(200, 40));
        }
    }
}
