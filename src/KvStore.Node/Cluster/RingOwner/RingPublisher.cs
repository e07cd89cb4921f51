using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Publishes each new ring to the rest of the node, and replies to the requests that wait for an epoch. Owned by the ring owner,
/// and used only on its thread.
/// <para>Invariant: <see cref="CurrentRing"/> holds a ring before any event or reply announces it.</para>
/// </summary>
internal sealed class RingPublisher(NodeId node, CurrentRing current, EventStream events)
{
    /// <summary>The maximum number of requests that wait for a newer ring. Further requests time out.</summary>
    private const int MaxWaiting = 10_000;

    private readonly List<(RingEpoch AtLeast, IActorRef Requester, bool IsPeer)> _waiting = [];

    public void Publish(Ring ring)
    {
        current.Publish(ring);
        events.Publish(new CurrentRing.RingChanged(ring));
        foreach (var waiting in _waiting.Where(waiting => waiting.AtLeast <= ring.Epoch))
            waiting.Requester.Tell(ReplyOf(ring, waiting.IsPeer));
        _waiting.RemoveAll(waiting => waiting.AtLeast <= ring.Epoch);
    }

    /// <summary>Replies once the published ring has at least the given epoch. Returns true if it has already.</summary>
    public bool ReplyWhenReached(RingEpoch atLeast, IActorRef requester, bool isPeer)
    {
        if (current.Value is { } ring && ring.Epoch >= atLeast)
        {
            requester.Tell(ReplyOf(ring, isPeer));
            return true;
        }
        if (_waiting.Count < MaxWaiting) _waiting.Add((atLeast, requester, isPeer));
        return false;
    }

    private object ReplyOf(Ring ring, bool isPeer) =>
        isPeer ? new NodeProtocol.EpochReached(node, ring.Epoch) : new CurrentRing.RingChanged(ring);
}
