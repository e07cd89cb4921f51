using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Replication;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Moves;

/// <summary>The healer suspends a replica between its vacancy and the installation of its image.</summary>
public sealed class SuspendedReceiverSpec
{
    [Fact]
    public void A_suspended_replica_refuses_an_image_at_once_so_that_the_move_does_not_wait()
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, 1);
        var patience = TimeSpan.FromSeconds(1);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(patience);
            var partition = new PartitionId(0);
            cluster.Node(0)!.Disk.Damage.SetSuspended(partition, true);
            await cluster.Replicas(0).Ask<ReplicaRepair.Suspended>(new ReplicaRepair.Suspend(partition), patience);

            var install = new HandoffMessages.InstallImage(partition, Vacancy: 1, cluster.Ring(0)!.Epoch, Image: null!);
            var reply = await cluster.Replicas(0).Ask<HandoffMessages.ImageFound>(install, patience);

            Assert.False(reply.IsInstalled);
        });
    }
}
