using Akka.Actor;
using Akka.TestKit;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Gossip;
using KvStore.Node.Hints;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Hints;

/// <summary>
/// A fallback delivers a copy to a primary. The test plays the hint actor, and probes play the local replicas and the remote
/// node.
/// </summary>
public sealed class HintDeliverySpec : ActorSpec
{
    private static readonly NodeId Target = new(7, 1);
    private static readonly NodeId Away = new(7, 2);
    private static readonly SiblingSet Held = SiblingSet.Empty.Update(
        VersionVector.Empty, Sibling.OfValue(new Dot(Incarnation.Of(Away, 1, 1), 1), new byte[] { 1, 2, 3 }));

    private readonly TestProbe _replicas;
    private readonly TestProbe _target;
    private readonly HintContext _context;

    public HintDeliverySpec() : base(TestNodes.ConfigOf(TestNodes.Alone).WithFallback(TestClock.Configuration))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        _replicas = CreateTestProbe();
        _target = CreateTestProbe();
        var peers = new Peers("kv", settings.Id);
        var member = RingMember.Of(Target, "127.0.0.1:4054");
        peers.OnLinkOpened(peers.AddressOf(member), _target.Ref);
        var current = new CurrentRing();
        current.Publish(
            RingPlanner.Create(new ClusterId(7, 7), [RingMember.Of(settings.Id, "127.0.0.1:4053"), member], 64, replicas: 2));
        _context = new HintContext(
            settings.Hints, current, peers, new CurrentReachability(), NodeDisk.Get(Sys), ActorRefs.Nobody, _replicas.Ref,
            ActorRefs.Nobody)
        {
            Counters = new HealingCounters(),
        };
    }

    [Fact]
    public void A_hint_is_delivered_once_its_primary_has_stored_the_copy()
    {
        Deliver(Target, isOnBehalf: false);
        _target.ExpectMsg<ReplicaProtocol.StoreReplica>();
        _target.Reply(new ReplicaProtocol.ReplicaStored(Target, Durable: true));
        Assert.Equal(Held.Hash, ExpectMsg<HintDelivery.Delivered>().Hash);
    }

    [Fact]
    public void A_copy_given_to_another_primary_is_delivered_once_that_primary_has_marked_the_range_dirty()
    {
        Deliver(Away, isOnBehalf: true);
        _target.ExpectMsg<ReplicaProtocol.StoreReplica>();
        _target.Reply(new ReplicaProtocol.ReplicaStored(Target, Durable: true));
        Assert.Equal(Away, _target.ExpectMsg<NodeProtocol.RangeDirty>().Primary);
        ExpectNoMsg(TimeSpan.FromMilliseconds(100));
        _target.Reply(new NodeProtocol.RangeMarked(Target));
        Assert.Equal(Away, ExpectMsg<HintDelivery.Delivered>().Hint.Primary);
    }

    [Fact]
    public void A_hint_that_a_primary_refuses_is_not_delivered()
    {
        Deliver(Target, isOnBehalf: false);
        _target.ExpectMsg<ReplicaProtocol.StoreReplica>();
        _target.Reply(new ReplicaProtocol.ReplicaRefused(Target, Refusal.Busy, RingEpoch.None));
        Assert.Equal(Target, ExpectMsg<HintDelivery.Undelivered>().Hint.Primary);
    }

    private void Deliver(NodeId primary, bool isOnBehalf)
    {
        var hint = new HintId(primary, new PartitionId(3), new BucketKey(BucketName.Default, Key.Of("a")));
        ActorOfAsTestActorRef<HintDelivery>(HintDelivery.Props(_context, Target), TestActor)
            .Tell(new HintDelivery.Deliver(hint, Generation: 1, isOnBehalf));
        _replicas.ExpectMsg<ReplicaProtocol.ReadReplica>();
        _replicas.Reply(new ReplicaProtocol.ReplicaRead(_context.Self, ReadReply.Found(Held, provisional: true)));
    }
}
