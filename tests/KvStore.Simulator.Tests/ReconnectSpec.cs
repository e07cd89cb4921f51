using Akka.Actor;
using Akka.Remote;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>A connection that ends between two running nodes is not a network partition.</summary>
public sealed class ReconnectSpec
{
    /// <summary>Each of the two remaining primaries is briefly without a majority, and has fallbacks.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reconnect_while_the_third_primary_is_down_creates_no_second_leader(bool usesRemoting) =>
        Run(usesRemoting, nodes: 5, async (world, cluster) =>
        {
            var client = new SingleAttempts(world, cluster);
            var key = Enumerable.Range(0, 100).Select(i => SingleAttempts.KeyOf($"counter{i}"))
                .First(one => cluster.Ring(0)!.PreferenceList(one, 3).Primaries[0] == cluster.Node(0)!.Settings.Id);
            var primaries = cluster.Ring(0)!.PreferenceList(key, 3).Primaries
                .Select(id => Enumerable.Range(0, 5).Single(node => cluster.Node(node)!.Settings.Id == id)).ToArray();
            var leader = primaries[0];
            var follower = primaries[1];
            cluster.Crash(primaries[2], CrashKind.Reset);
            await world.Delay(TimeSpan.FromSeconds(1));
            Assert.Equal(["1"], (await client.Run(leader, key, "INCR")).Done());
            Assert.Equal(["2"], (await client.Run(follower, key, "INCR")).Done());

            world.Network.ExtraDelay = TimeSpan.FromMilliseconds(40);
            if (usesRemoting) ReportStaleDisconnect(cluster, at: follower, of: leader);
            else world.Network.BreakConnections(cluster.Machine(leader), cluster.Machine(follower));
            while (Reaches(cluster, follower, leader)) await world.Delay(TimeSpan.FromMilliseconds(1));
            world.Network.ExtraDelay = TimeSpan.Zero;
            var first = client.Run(follower, key, "INCR");
            await world.Delay(TimeSpan.FromMilliseconds(20));
            var replies = await Task.WhenAll(first, client.Run(leader, key, "INCR"));

            Assert.Equal(["3", "4"], replies.SelectMany(reply => reply.Done()).Order(StringComparer.Ordinal));
        });

    [Fact]
    public void A_link_resumes_after_a_stale_disconnect_in_one_round_trip() =>
        Run(usesRemoting: true, nodes: 3, async (world, cluster) =>
        {
            world.Network.ExtraDelay = TimeSpan.FromMilliseconds(100);
            ReportStaleDisconnect(cluster, at: 1, of: 0);
            await world.Delay(TimeSpan.FromMilliseconds(250));
            Assert.True(Reaches(cluster, 1, 0));
        });

    [Fact]
    public void The_simulated_network_ends_the_idle_association_of_a_killed_process() =>
        Run(usesRemoting: true, nodes: 3, async (world, cluster) =>
        {
            var associations = world.Network.With(cluster.Machine(1).Process, AddressOf(cluster, 0));
            Assert.NotEmpty(associations);
            cluster.Crash(0, CrashKind.Reset);
            await world.Delay(TimeSpan.FromMilliseconds(100));
            Assert.Empty(associations);
        });

    /// <summary>Akka.Remote reports the end of an earlier process's association by its address only.</summary>
    private static void ReportStaleDisconnect(SimulatedCluster cluster, int at, int of) =>
        cluster.System(at).EventStream.Publish(
            new DisassociatedEvent(AddressOf(cluster, at), AddressOf(cluster, of), inbound: true));

    private static Address AddressOf(SimulatedCluster cluster, int node) =>
        new("akka.tcp", cluster.System(node).Name, cluster.Machine(node).Host, 4053);

    private static bool Reaches(SimulatedCluster cluster, int from, int to) =>
        cluster.Node(from)!.IsReachable(cluster.Node(to)!.Settings.Id);

    /// <summary>With remoting, the first node accepts no direct connections.</summary>
    private static void Run(bool usesRemoting, int nodes, Func<World, SimulatedCluster, Task> test)
    {
        using var world = new World(new SimulationOptions { MaxSteps = 1_000_000 });
        var cluster = new SimulatedCluster(world, nodes);
        if (usesRemoting) world.Network.Connections.Refuse(cluster.Machine(0).Process);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            // A leader counts no fallbacks during its first five seconds.
            await world.Delay(TimeSpan.FromSeconds(6.5));
            await test(world, cluster);
        });
    }
}
