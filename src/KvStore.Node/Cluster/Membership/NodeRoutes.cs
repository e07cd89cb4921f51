using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Links;

namespace KvStore.Node.Membership;

/// <summary>
/// The ring owner's routes in a running node: the links to the members, and the local components once they have started.
/// </summary>
internal sealed class NodeRoutes(IPeerNetwork network, Peers peers, LinkDispatcher own) : IRingRoutes
{
    public IActorRef RingOf(NodeId node) => peers.Link(node);

    public IActorRef RingAt(string address) => network.At(peers.At(address), "/user/kv/ring");

    public IActorRef ReplicasOf(NodeId node) => (node == peers.Self ? own.Replicas : peers.Link(node)) ?? ActorRefs.Nobody;

    public IActorRef HandoffOf(NodeId node) => (node == peers.Self ? own.Handoff : peers.Link(node)) ?? ActorRefs.Nobody;

    public IActorRef HintsOf(NodeId node) => (node == peers.Self ? own.Hints : peers.Link(node)) ?? ActorRefs.Nobody;
}
