using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using KvStore.Core.Membership;
using KvStore.Node.Gossip;

namespace KvStore.Node.Membership;

/// <summary>
/// Downs unreachable members of the Akka cluster whose address is no longer in the ring (<see cref="FormerAddresses"/>). A system
/// actor; parent: the cluster daemon.
/// <para>Invariant: a reachable member is never downed. A removed node leaves by itself.</para>
/// </summary>
internal sealed class RingDowningActor : ReceiveActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Cluster _cluster;
    private readonly FormerAddresses _former;
    private readonly HashSet<Address> _unreachable = [];

    public RingDowningActor(Cluster cluster, FormerAddresses former)
    {
        _cluster = cluster;
        _former = former;
        Receive<CurrentRing.RingChanged>(changed =>
        {
            _former.OnRing(changed.Ring);
            DownFormerMembers();
        });
        Receive<GossipActor.PeerStarted>(started =>
        {
            _former.OnStarted(started.Node, started.Start, started.HostAndPort);
            DownFormerMembers();
        });
        Receive<ClusterEvent.UnreachableMember>(unreachable =>
        {
            _unreachable.Add(unreachable.Member.Address);
            DownFormerMembers();
        });
        Receive<ClusterEvent.ReachableMember>(back => { _unreachable.Remove(back.Member.Address); });
        Receive<ClusterEvent.MemberRemoved>(removed => { _unreachable.Remove(removed.Member.Address); });
        Receive<ClusterEvent.IClusterDomainEvent>(_ => { });
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Context.System.EventStream.Subscribe(Self, typeof(GossipActor.PeerStarted));
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents,
            typeof(ClusterEvent.ReachabilityEvent), typeof(ClusterEvent.MemberRemoved));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    private void DownFormerMembers()
    {
        foreach (var address in _unreachable.Where(address => _former.IsFormer($"{address.Host}:{address.Port}")))
        {
            _log.Info("{Address} is not in the ring any more and does not answer. It was removed from the Akka cluster", address);
            _cluster.Down(address);
        }
    }
}
