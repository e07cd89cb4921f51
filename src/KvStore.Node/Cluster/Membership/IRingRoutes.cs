using Akka.Actor;
using KvStore.Core.Identity;

namespace KvStore.Node.Membership;

/// <summary>
/// The destinations of the ring owner's messages. Called only by the ring owner and its children. Messages can be lost.
/// </summary>
internal interface IRingRoutes
{
    /// <summary>The ring owner of another member.</summary>
    IActorRef RingOf(NodeId node);

    /// <summary>The ring owner at HOST:PORT, for a node whose id is not yet known.</summary>
    IActorRef RingAt(string address);

    /// <summary>Returns the recipient of replica requests for a member, including this node.</summary>
    IActorRef ReplicasOf(NodeId node);

    /// <summary>Returns the recipient of requests to fill a member's partitions, including this node's.</summary>
    IActorRef HandoffOf(NodeId node);

    /// <summary>Returns the hint actor of a member, including this node.</summary>
    IActorRef HintsOf(NodeId node);
}
