using Akka.Actor;
using KvStore.Backups.Full;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Restoring;

/// <summary>A continuous backup lists only times that a restore accepts, also after nodes were removed.</summary>
public sealed class BackupGapSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The two lost nodes could have acknowledged writes that no other node's log has.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void Removing_two_lost_nodes_keeps_their_gap_and_later_times_are_restorable()
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 5);
        var backup = new SimulatedBackup(world, cluster) { BaseEvery = TimeSpan.FromDays(1) };
        DateTimeOffset inGap = default, afterwards = default;
        world.Run(() => ClusterSimulation.Bounded(world, cluster, TimeSpan.FromMinutes(5), isSound: true, async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            backup.Start();
            await backup.Reach(World.Epoch + world.Now);
            int[] lost = [3, 4];
            foreach (var node in lost) cluster.Crash(node, CrashKind.Reset);
            await world.Delay(8 * Second);
            inGap = World.Epoch + world.Now;
            await world.Delay(8 * Second);

            foreach (var node in lost)
            {
                var removal = new RingCommands.Stage(new RingChange.Remove(cluster.Id(node)));
                await cluster.Node(0)!.RingOwner.Ask(removal, Timeout.InfiniteTimeSpan);
            }
            await cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == 3, acceptsRisk: true);
            await cluster.Settled();
            await world.Delay(15 * Second);
            afterwards = World.Epoch + world.Now;
            await backup.Reach(afterwards);
        }));

        Assert.Throws<BackupException>(() => CutReader.Read(backup.Folder, inGap, PostingPlaces.Default));
        Assert.DoesNotContain(backup.Folder.ReadCatalog().Intervals, one => one.From.Time <= inGap && inGap <= one.To.Time);
        Assert.Empty(CutReader.Read(backup.Folder, afterwards, PostingPlaces.Default).Fields);
    }

    /// <summary>Both sides acknowledge writes, and one stamp must separate the earlier ones of both from the later.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_clock_that_steps_during_a_network_partition_does_not_separate_the_stamps_of_the_sides()
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 4);
        List<long> stamps = [];
        world.Run(() => ClusterSimulation.Bounded(world, cluster, TimeSpan.FromMinutes(5), isSound: true, async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            cluster.Split([0, 1]);
            cluster.Machine(0).ClockOffset += TimeSpan.FromHours(1);
            await world.Delay(2 * Second);
            stamps.AddRange(Enumerable.Range(0, 4).Select(node => cluster.Node(node)!.Disk.Data.Marks.Stamp()));
        }));

        Assert.InRange(TimeSpan.FromMicroseconds(stamps.Max() - stamps.Min()), TimeSpan.Zero, RestoreChecker.Tolerance);
    }

    /// <summary>The follower never sees the ring that has both the lost node and its replacement.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_replacement_between_two_rounds_leaves_a_gap()
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 3);
        var backup = new SimulatedBackup(world, cluster) { BaseEvery = TimeSpan.FromDays(1) };
        DateTimeOffset inGap = default;
        world.Run(() => ClusterSimulation.Bounded(world, cluster, TimeSpan.FromMinutes(5), isSound: true, async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            backup.Start();
            await backup.Reach(World.Epoch + world.Now + Second);
            var follower = world.Machines[^1];
            follower.Pause();
            cluster.Crash(2, CrashKind.Reset);
            var added = cluster.Add();
            await world.Delay(3 * Second);
            var replacement = new RingCommands.StageReplace(cluster.Id(2), cluster.Id(added));
            await cluster.Node(0)!.RingOwner.Ask(replacement, Timeout.InfiniteTimeSpan);
            await cluster.CommitStaged(0, ring => ring.Contains(cluster.Id(added)));
            inGap = World.Epoch + world.Now;
            await cluster.Settled();
            follower.Resume();
            await world.Delay(10 * Second);
            await backup.Reach(World.Epoch + world.Now);
        }));

        Assert.DoesNotContain(backup.Folder.ReadCatalog().Intervals, one => one.From.Time <= inGap && inGap <= one.To.Time);
    }
}
