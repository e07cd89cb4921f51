using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>Tests the duration of a ring change with almost no data to move.</summary>
public sealed class MovePaceSpec
{
    [Fact]
    public void A_node_that_joins_an_empty_cluster_waits_for_no_timer_of_the_move_coordinators()
    {
        // On a fast network, so that the round trips of the move do not count.
        using var world = new World(SimulationOptions.Draw(1, "pace") with { MeanDelay = TimeSpan.FromMicroseconds(500) });
        var cluster = new SimulatedCluster(world, nodes: 1);
        var took = TimeSpan.Zero;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            cluster.Add();
            await cluster.CommitStaged(0, ring => ring.Members.Length == 2);
            var begun = world.Now;
            await cluster.Settled();
            took = world.Now - begun;
        });
        Assert.True(took < TimeSpan.FromSeconds(2), $"it took {took}");
    }
}
