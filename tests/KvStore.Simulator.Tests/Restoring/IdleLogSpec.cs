using KvStore.Backups.Continuous;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Restoring;

/// <summary>Any other record that idle nodes write regularly would multiply the requests of a continuous backup in S3.</summary>
public sealed class IdleLogSpec
{
    [Fact]
    [Trait("Run", "Release")]
    public void The_logs_of_an_idle_cluster_have_only_records_that_a_follower_may_defer()
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 3);
        var backup = new SimulatedBackup(world, cluster) { BaseEvery = TimeSpan.FromDays(1) };
        DateTimeOffset settled = default;
        world.Run(() => ClusterSimulation.Bounded(world, cluster, TimeSpan.FromMinutes(10), isSound: true, async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            backup.Start();
            await world.Delay(TimeSpan.FromSeconds(30));
            settled = World.Epoch + world.Now;
            await world.Delay(TimeSpan.FromMinutes(3));
        }));

        var chunks = backup.Folder.ReadCatalog().Chunks.Where(chunk => chunk.Sealed?.Time > settled).ToList();
        Assert.InRange(chunks.Count, 100, LogIndex.ChunksPerPage);
        Assert.All(chunks, chunk =>
        {
            var (_, entries) = ChunkHeader.Unpack(backup.Folder.ReadVerified(chunk.Name, chunk.Sha256))!.Value;
            Assert.True(IdleProbe.IsQuiet(entries), $"{chunk.Name} has data");
        });
    }
}
