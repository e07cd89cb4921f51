using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Membership;

/// <summary>
/// One of two clustered actor systems is killed. It is downed only when the ring has removed it or when it has restarted.
/// </summary>
[Trait("Run", "Release")]
public sealed class RingDowningSpec : ActorSpec
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;
    private ActorSystem _other = TestNodes.NewSystem("pair", SettingsOf(FreePorts.Next()));
    private readonly Ring _ring;

    public RingDowningSpec()
        : base(SettingsOf(port: 0), "pair")
    {
        _ring = RingPlanner.Create(new ClusterId(1, 1), [MemberOf(1, Sys), MemberOf(2, _other)], Ring.MinPartitions, replicas: 1);
    }

    private static Config SettingsOf(int port) => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = WARNING
          coordinated-shutdown.run-by-actor-system-terminate = off
          remote.dot-netty.tcp.port = {{port}}
          cluster.failure-detector { heartbeat-interval = 200ms, acceptable-heartbeat-pause = 500ms }
        }
        """).WithFallback(ConfigurationFiles.Reference);

    [Fact]
    public async Task A_silent_node_is_not_downed_until_the_ring_has_released_it()
    {
        var cluster = await Form();
        Sys.EventStream.Publish(new CurrentRing.RingChanged(_ring));
        // A pause of the machine also makes the other node unreachable, so this event may come more than once.
        var suspicions = CreateTestProbe();
        cluster.Subscribe(suspicions.Ref, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.UnreachableMember));
        cluster.Subscribe(TestActor, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberDowned));

        await _other.Terminate();
        suspicions.ExpectMsg<ClusterEvent.UnreachableMember>(Soon);
        ExpectNoMsg(TimeSpan.FromSeconds(1));
        Sys.EventStream.Publish(new CurrentRing.RingChanged(WithoutTheOther()));

        Assert.Equal(Cluster.Get(_other).SelfAddress, ExpectMsg<ClusterEvent.MemberDowned>(Soon).Member.Address);
    }

    /// <summary>
    /// Otherwise a killed node could never rejoin. Akka.Cluster removes the old incarnation when the new one asks to join.
    /// </summary>
    [Fact]
    public async Task A_restarted_node_replaces_its_old_member_without_being_downed()
    {
        var cluster = await Form();
        var address = Cluster.Get(_other).SelfAddress;
        var before = Cluster.Get(_other).SelfUniqueAddress;
        await _other.Terminate();
        cluster.Subscribe(
            TestActor, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved), typeof(ClusterEvent.MemberUp));

        _other = TestNodes.NewSystem("pair", SettingsOf(address.Port!.Value));
        await Cluster.Get(_other).JoinAsync(cluster.SelfAddress).WaitAsync(Soon);

        Assert.Equal(before, FishForMessage<ClusterEvent.MemberRemoved>(_ => true, Soon).Member.UniqueAddress);
        Assert.Equal(Cluster.Get(_other).SelfUniqueAddress, ExpectMsg<ClusterEvent.MemberUp>(Soon).Member.UniqueAddress);
    }

    protected override void AfterAll()
    {
        _other.Terminate().Wait(Soon);
        Sys.Terminate().Wait(Soon);
        base.AfterAll();
    }

    private async Task<Cluster> Form()
    {
        var cluster = Cluster.Get(Sys);
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Soon);
        await Cluster.Get(_other).JoinAsync(cluster.SelfAddress).WaitAsync(Soon);
        return cluster;
    }

    private Ring WithoutTheOther() => new(
        _ring.Cluster, _ring.Epoch.Next(), _ring.Replicas, [.. _ring.Members.Take(1)],
        [.. _ring.Owners.Select(_ => _ring.Members[0].Id)], removed: [_ring.Members[1].Id]);

    private static RingMember MemberOf(ulong number, ActorSystem system)
    {
        var address = Cluster.Get(system).SelfAddress;
        return RingMember.Of(new NodeId(0, number), $"{address.Host}:{address.Port}");
    }
}
