using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

/// <summary>Tests the fields that cluster version 6 appends to heartbeats, handshakes and applications.</summary>
public sealed class PositionsOnWireSpec
{
    private static readonly ClusterId Cluster = new(1, 2);
    private static readonly NodeId Node = new(3, 4);
    private static readonly DataPosition Position = new(DataSet: 5, Start: 6, Process: 7, Synced: 8);
    private static readonly LastSeen Seen = new(Position, CanBeSpared: true);

    [Fact]
    public void Each_message_of_a_handshake_keeps_the_last_position()
    {
        AssertRoundTrip(new NodeProtocol.Hello(Cluster, Node, 1, 2, 3, 6, 0, NodeProtocol.Runtime) { LastSeen = Seen });
        foreach (var seen in (LastSeen?[])[Seen, null])
            AssertRoundTrip(
                new NodeProtocol.Hello(Cluster, Node, 1, 2, 3, 7, 0, NodeProtocol.Runtime) { LastSeen = seen, SecretTag = 9 });
        AssertRoundTrip(new NodeProtocol.Welcome(Cluster, Node, 1, 2, 3, 6, 0) { LastSeen = Seen });
        AssertRoundTrip(new NodeProtocol.HelloRejected(Cluster, Node, 3, true, "why") { LastSeen = Seen });
    }

    [Fact]
    public void A_heartbeat_keeps_its_hints_and_its_position()
    {
        var beat = new Heartbeat(Node, 6, 1, "a:1", RingEpoch.First, 0, [])
        {
            Description = new NodeDescription { HintsFor = [Node], IsDrained = true },
            Position = Position,
        };

        var decoded = (GossipProtocol.Gossip)RoundTrip(new GossipProtocol.Gossip(Node, new GossipMessage.Rest(Cluster, [beat])));

        var read = Assert.Single(((GossipMessage.Rest)decoded.Message).Newer);
        Assert.Equal(Node, Assert.Single(read.Description.HintsFor));
        Assert.Equal((true, Position), (read.Description.IsDrained, read.Position));
    }

    [Fact]
    public void A_heartbeat_keeps_its_lag()
    {
        var beat = new Heartbeat(Node, 6, 1, "a:1", RingEpoch.First, 0, [])
        {
            Description = new NodeDescription { Lag = new CopyLag(Uncompared: 0x180, Behind: [Node]) },
        };

        var decoded = (GossipProtocol.Gossip)RoundTrip(new GossipProtocol.Gossip(Node, new GossipMessage.Rest(Cluster, [beat])));

        var lag = Assert.Single(((GossipMessage.Rest)decoded.Message).Newer).Description.Lag;
        Assert.Equal((0x180, Node), ((int)lag.Uncompared, Assert.Single(lag.Behind)));
    }

    [Fact]
    public void An_application_keeps_its_disk()
    {
        var join = new RingChange.Join(RingMember.Of(Node, "a:1") with { Status = RingMemberStatus.Joining }) { Level = 6 };
        var application = new NodeProtocol.Apply(Cluster, join, "", IsRelayed: false) { Disk = new DiskUse(1, 2) };

        Assert.Equal(application.Disk, ((NodeProtocol.Apply)RoundTrip(application)).Disk);
        var request = new NodeProtocol.StageChange(Cluster, join) { Disk = application.Disk };
        Assert.Equal(request.Disk, ((NodeProtocol.StageChange)RoundTrip(request)).Disk);
    }

    private static void AssertRoundTrip(IWireMessage message) => Assert.Equal(message, RoundTrip(message));

    private static object RoundTrip(IWireMessage message) =>
        WireCodec.Decode(WireCodec.ManifestOf(message), WireCodec.Encode(message));
}
