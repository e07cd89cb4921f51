using KvStore.Core.Rows;
using KvStore.Redis.Commands;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>Tests the reaping of deleted keys. All clocks jump past the window in which a retry may arrive.</summary>
public sealed partial class StrongCommandsSpec
{
    private const string SweptOften = "kv-store.anti-entropy.reap-interval = 6s";
    private static readonly TimeSpan SomeSweeps = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RetryWindow = TimeSpan.FromMinutes(10);
    private static readonly string[] Keys = [.. Enumerable.Range(0, 12).Select(number => $"key-{number}")];

    [Fact]
    public void Deleted_and_expired_keys_leave_no_record_and_begin_above_their_versions_after_all_nodes_have_crashed() =>
        Run(1, async (world, cluster) =>
        {
            var caller = new Caller(world, cluster, 1);
            await caller.Send(0, "SET", "stays", "v");
            await caller.Send(0, "DEL", "never written");
            foreach (var key in Keys) await caller.Send(0, "SET", key, "v", "EX", "100");
            foreach (var key in Keys[..6]) await caller.Send(1, "DEL", key);
            await world.Delay(SomeSweeps);
            Assert.Equal(3 * 13, Records(cluster));
            await Age(world, cluster);
            Assert.Equal(3 * 7, Records(cluster));
            await Age(world, cluster);
            Assert.Equal(3, Records(cluster));
            foreach (var key in Keys[..6]) Assert.Equal((null, 0ul), await caller.Version(0, key));
            Assert.Equal(3, Records(cluster));

            for (var node = 0; node < 3; node++) cluster.Crash(node, CrashKind.Silent);
            await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.Start(node)));
            await cluster.Connected();
            await AssertBeginAgain(caller, node: 0);
            Assert.Equal("v", Text(await caller.Send(2, "GET", "stays")));
        }, SweptOften);

    [Fact]
    public void Versions_keep_rising_when_no_node_is_left_that_ever_held_the_key() => Run(4, async (world, cluster) =>
    {
        var caller = new Caller(world, cluster, 1);
        foreach (var key in Keys) await caller.Send(0, "SET", key, "v");
        foreach (var key in Keys) await caller.Send(0, "DEL", key);
        await Age(world, cluster);
        Assert.Equal(0, Records(cluster));
        for (var node = 0; node < 3; node++) await Join(cluster);
        await Leave(cluster, via: 1, leaver: 0);
        await AssertBeginAgain(caller, node: 1);
    }, SweptOften, nodes: 1);

    /// <summary>Each key has had the versions 1 and 2.</summary>
    private static async Task AssertBeginAgain(Caller caller, int node)
    {
        foreach (var key in Keys)
        {
            var (_, told) = Assert.IsType<Reply.Map>(await caller.Send(node, "KV.PUT", key, "again", "VERSION", "0")).Entries[1];
            Assert.Equal(new Reply.Integer(3), told);
            Assert.Equal(("again", 3ul), await caller.Version(node, key));
        }
    }

    private static async Task Age(World world, SimulatedCluster cluster)
    {
        for (var node = 0; node < cluster.Count; node++) cluster.Machine(node).ClockOffset += RetryWindow;
        await world.Delay(SomeSweeps);
    }

    private static async Task Join(SimulatedCluster cluster)
    {
        cluster.Add();
        await cluster.CommitStaged(0, ring => ring.Members.Length == cluster.Count);
        await cluster.Settled();
    }

    private static async Task Leave(SimulatedCluster cluster, int via, int leaver)
    {
        await cluster.StageLeave(via, leaver);
        await cluster.CommitStaged(via, ring => ring.IsChanging || ring.Members.Length < cluster.Count);
        await cluster.Settled();
    }

    /// <summary>The records of strong keys on the disks of all nodes that are up.</summary>
    private static int Records(SimulatedCluster cluster)
    {
        var count = 0;
        foreach (var node in Enumerable.Range(0, cluster.Count).Where(node => cluster.Ring(node) is not null))
        {
            var ring = cluster.Ring(node)!;
            var running = cluster.Node(node)!;
            var rows = new BucketRows(ring.Buckets.Find(Bucket)!).Records();
            count += ring.Partitions.Sum(partition => LogCheck.LogOf(running, partition).Scan(rows).Count());
        }
        return count;
    }
}
