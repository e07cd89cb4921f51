using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Membership;

/// <summary>Tests what a node that has left the ring says about its return.</summary>
public sealed class RetirementSpec
{
    [Theory]
    [InlineData("automatic", "If it is started at or after 2100-01-02 03:04:05 UTC")]
    [InlineData("manual", "To rejoin, it needs an empty data directory and a new id.")]
    public async Task A_node_that_has_left_says_when_it_rejoins_as_it_stops_and_at_each_start(string membership, string advice)
    {
        await using var group = new SeededNodes(initialNodes: 1)
        {
            Dns = [1],
            SettingsOf = _ => $"kv-store.cluster.membership = {membership}",
        };
        var disk = new MemoryFileSystem();
        var node = await group.Start(1, disk);
        // The earliest mark stays, so the time does not depend on the clock.
        if (membership == "automatic") FormerData.Mark(node.Settings, disk, new(2100, 1, 2, 3, 4, 5, TimeSpan.Zero));

        var removal = new RingLogMessage.Learned(LaterRingOfAnotherNode(node.Ring));
        node.RingOwner.Tell(new NodeProtocol.RingLogEnvelope(node.Settings.Id, removal), ActorRefs.NoSender);
        Assert.Contains(advice, await node.Stopped.WaitAsync(HangGuard.Timeout), StringComparison.Ordinal);
        await group.StopAll();

        var refusal = await Assert.ThrowsAsync<NodeStoppedException>(() => group.Start(1, disk));
        Assert.True(refusal.IsExcluded);
        Assert.Contains(advice, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>It skips epochs, because the node may decide a few rings of its own meanwhile.</summary>
    private static Ring LaterRingOfAnotherNode(Ring ring)
    {
        var first = RingPlanner.Create(ring.Cluster, [RingMember.Of(new NodeId(7, 7), ring.Members[0].Address)], 64);
        return Enumerable.Range(0, 20).Aggregate(first, (last, _) => last.Next(level: ring.Level));
    }
}
