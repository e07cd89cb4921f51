using Akka.Actor;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Disk;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Membership;

/// <summary>Tests a node's gossip in isolation. The test plays the other member's link and the ring owner.</summary>
public sealed class GossipActorSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly NodeId Other = new(1, 1);
    private static readonly TimeSpan Timeout = HangGuard.Timeout;

    [Fact]
    public void After_a_failure_gossip_resumes_its_heartbeat_counter_so_that_peers_accept_it()
    {
        var node = NodeOf(gossipInterval: TimeSpan.FromMilliseconds(50));
        var gossip = Sys.ActorOf(GossipActor.Props(node, TestActor, storage: TestActor), "gossip");
        var before = Enumerable.Range(0, 3).Select(_ => NextCount()).ToList();
        Fail(gossip);
        var all = before.Concat(Enumerable.Range(0, 3).Select(_ => NextCount())).ToList();
        Assert.All(all.Zip(all.Skip(1)), pair => Assert.True(pair.Second > pair.First, string.Join(", ", all)));
    }

    [Fact]
    public async Task After_a_failure_earlier_suspicions_make_no_peer_unreachable()
    {
        // After a few intervals, the silent peer is rightly suspected again.
        var node = NodeOf(gossipInterval: TimeSpan.FromMinutes(1));
        var gossip = Sys.ActorOf(GossipActor.Props(node, TestActor, storage: TestActor), "gossip");
        NextCount();
        node.Reachability.Publish(new Reachability(1, [Other]));
        Fail(gossip);
        // Only the restarted actor can reply. A heartbeat could be from before the failure.
        await gossip.Ask(GossipActor.GetHeartbeats.Instance, Timeout);
        Assert.True(node.Reachability.IsReachable(Other));
    }

    /// <summary>Any failure will do; here it is a message without its payload.</summary>
    private static void Fail(IActorRef gossip) => gossip.Tell(new GossipProtocol.Gossip(Other, null!), ActorRefs.NoSender);

    private NodeContext NodeOf(TimeSpan gossipInterval)
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        settings = settings with { Timeouts = settings.Timeouts with { GossipInterval = gossipInterval } };
        var self = RingMember.Of(settings.Id, "127.0.0.1:4053");
        var ring = RingPlanner.Create(new ClusterId(1, 1), [RingMember.Of(Other, "127.0.0.1:1"), self], 64, replicas: 2);
        NodeDisk.Get(Sys).Open(settings, new NodeStartup(NodeId.None) { FileSystem = new MemoryFileSystem() });
        var node = new NodeContext(
            settings, self, new NodeStart(1), NodeDisk.Get(Sys), new Peers("kv", settings.Id), new RemotingNetwork(Sys));
        node.Ring.Publish(ring);
        node.Peers.OnLinkOpened(node.Peers.AddressOf(ring.Member(Other)!), TestActor);
        return node;
    }

    private ulong NextCount()
    {
        var offer = Assert.IsType<GossipMessage.Offer>(ExpectMsg<GossipProtocol.Gossip>(Timeout).Message);
        return Assert.Single(offer.Digests).Count;
    }
}
