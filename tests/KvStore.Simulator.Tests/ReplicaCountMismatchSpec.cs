using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>When a node's settings specify a different replica count than the ring, the ring's count applies.</summary>
public sealed class ReplicaCountMismatchSpec
{
    private const string TwoCopies = "kv-store.quorum { n = 2, r = 2, w = 1 }";

    [Fact]
    public void A_node_that_joins_a_ring_with_a_higher_N_than_its_settings_gets_all_its_partitions()
    {
        using var world = new World(SimulationOptions.Draw(1, "other numbers"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        var isSettled = false;
        var owned = new List<int>();
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            cluster.Add(TwoCopies);
            await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
            var settled = cluster.Settled();
            isSettled = await Task.WhenAny(settled, world.Delay(TimeSpan.FromMinutes(10))) == settled;
            owned.AddRange(Enumerable.Range(0, cluster.Count).Select(node => cluster.Node(node)!.PartitionCount));
        });
        Assert.True(isSettled, "the change has not ended");
        Assert.Equal(3 * 64, owned.Sum());
    }

    /// <summary>A member whose count is edited does not start, which <see cref="DifferentSettingsSpec"/> checks.</summary>
    [Fact]
    public void A_node_that_has_joined_with_fewer_copies_stays_a_primary_after_a_restart()
    {
        using var world = new World(SimulationOptions.Draw(1, "other numbers"));
        var cluster = new SimulatedCluster(world, nodes: 3);
        var owned = 0;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            var joiner = cluster.Add(TwoCopies);
            await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
            await cluster.Settled();
            await cluster.Stop(joiner);
            await cluster.Start(joiner);
            owned = cluster.Node(joiner)!.PartitionCount;
        });
        Assert.Equal(3 * 64 / 4, owned);
    }
}
