using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>An embedded node that must stop reports the reason, and leaves the program's actor system running.</summary>
public sealed class EmbeddedStopSpec() : ActorSpec(ConfigurationFactory.ParseString($$"""
    {{TestNodes.Alone}}
    kv-store.cluster.partitions = 64
    kv-store.storage { directory = "/data", memtable-bytes = 1 MiB, cache-bytes = 4 MiB, reserve-bytes = 0 b }
    akka { actor.provider = local, loglevel = OFF, stdout-loglevel = OFF }
    """).WithFallback(Kv.DefaultConfig()), "shop")
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;

    [Fact]
    public async Task An_embedded_node_stops_alone_when_it_is_removed_from_the_ring()
    {
        var node = await TestNodes.Start(Sys);
        Sys.EventStream.Publish(new CurrentRing.Excluded(node.Ring));
        await StopsAlone(node, "was removed from the ring");
    }

    [Fact]
    public async Task An_embedded_node_stops_alone_when_another_node_rejects_it()
    {
        var node = await TestNodes.Start(Sys);
        node.Supervisor.Tell(new PeerLinkActor.Rejected(new NodeId(7, 7), "it was seen with other data"));
        await StopsAlone(node, "it was seen with other data");
    }

    [Theory]
    [InlineData("coordinator")]
    [InlineData("storage")]
    public async Task An_embedded_node_stops_alone_when_it_loses_a_component(string part)
    {
        var node = await TestNodes.Start(Sys);
        Sys.ActorSelection($"/user/kv/{part}").Tell(PoisonPill.Instance);
        await StopsAlone(node, $"{part} has stopped unexpectedly");
    }

    [Fact]
    public async Task An_embedded_node_stops_alone_when_its_disk_fails()
    {
        var files = new FaultyFileSystem(new MemoryFileSystem());
        var node = await TestNodes.Start(Sys, files: files);
        files.Plan = call => call.Operation == FileOperation.Sync ? Fault.IOError : Fault.None;
        node.Coordinator.Tell(
            new ClientProtocol.Put(new RequestId(1, 1), new BucketKey(BucketName.Default, Key.Of("fruit")), new byte[1], Soon));
        await StopsAlone(node, "The disk has failed a write");
    }

    [Fact]
    public async Task A_write_that_runs_out_of_memory_is_not_reported_as_a_failed_disk()
    {
        var files = new FaultyFileSystem(new MemoryFileSystem());
        var node = await TestNodes.Start(Sys, files: files);
        files.Plan = call => call.Operation == FileOperation.Write ? throw new InsufficientMemoryException() : Fault.None;
        node.Coordinator.Tell(
            new ClientProtocol.Put(new RequestId(1, 1), new BucketKey(BucketName.Default, Key.Of("fruit")), new byte[1], Soon));
        await StopsAlone(node, "This node has run out of memory");
    }

    [Fact]
    public async Task An_embedded_node_fails_to_start_when_the_ring_needs_a_later_release()
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        var files = new MemoryFileSystem();
        using (var before = ActorSystem.Create("shop", Sys.Settings.Config))
            await TestNodes.Start(before, files: files);

        var earlier = new NodeStartup(NodeId.None) { FileSystem = files.Clone(), Highest = ClusterVersion.Lowest };
        await Assert.ThrowsAsync<NodeStoppedException>(() => KvNode.Start(Sys, settings, earlier).WaitAsync(Soon));
        Assert.Null(CoordinatedShutdown.Get(Sys).ShutdownReason);
    }

    private async Task StopsAlone(KvNode node, string reason)
    {
        Assert.Contains(reason, await node.Stopped.WaitAsync(Soon), StringComparison.Ordinal);
        await node.Supervisor.WatchAsync().WaitAsync(Soon);
        Assert.Null(CoordinatedShutdown.Get(Sys).ShutdownReason);
        Assert.False(Sys.WhenTerminated.IsCompleted);
    }
}
