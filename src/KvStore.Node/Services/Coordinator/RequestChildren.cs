using Akka.Actor;
using KvStore.Node.Calls;
using KvStore.Node.Pauses;

namespace KvStore.Node.Coordinator;

/// <summary>Starts the children of a coordinator that serve one request each, and hold its slot. Owned by that actor.</summary>
internal sealed class RequestChildren(RequestContext context, RequestCapacity slots, IActorContext coordinator)
{
    private long _started;

    public void Start(Props props, string kind)
    {
        slots.Take();
        context.Requests.OnStarted(kind);
        coordinator.ActorOf(props, $"{kind}-{++_started}");
    }

    /// <summary>Delays a request until the ring allows it. It forgets its term, and is then routed anew.</summary>
    /// <param name="envelope">The request.</param>
    /// <param name="pause">A pause whose end it must also await.</param>
    public void Hold(in RequestEnvelope envelope, WritePause? pause = null)
    {
        slots.Take();
        var unrouted = new RequestEnvelope(envelope.Request, envelope.Origin, envelope.ReplyTo);
        coordinator.ActorOf(WaitingRequest.Props(context, unrouted, pause), $"waiting-{++_started}");
    }
}
