using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Coordination;

/// <summary>
/// Starts quorum requests in the coordinator's newest <see cref="AggregateActor"/>, and replaces that actor when it is full or
/// has accepted requests for <see cref="OpenFor"/>. Owned by the coordinator actor, which passes it its alarms.
/// </summary>
internal sealed class Aggregates(IActorContext coordinator, Alarms alarms, MessageBatcher outbox)
{
    private static readonly TimeSpan OpenFor = TimeSpan.FromMilliseconds(100);

    private (IActorRef Actor, AggregateRequests Requests)? _newest;
    private Alarm? _sealing;
    private long _started;

    public void Start(QuorumRequest request)
    {
        var start = TryAdd(request);
        while (start is null)
        {
            Seal();
            var requests = new AggregateRequests();
            _newest = (coordinator.ActorOf(AggregateActor.Props(requests), $"quorum-{++_started}"), requests);
            alarms.Set(ref _sealing, OpenFor, coordinator.Self);
            start = TryAdd(request);
        }
        outbox.Tell(request.Self, start, ActorRefs.NoSender);
    }

    public void OnAlarm(Alarm alarm)
    {
        if (alarm == _sealing) Seal();
    }

    public void Stop() => alarms.Cancel(_sealing);

    private AggregateRequests.Start? TryAdd(QuorumRequest request) =>
        _newest is var (actor, requests) ? requests.TryAdd(request, actor) : null;

    private void Seal()
    {
        // The seal must not overtake the start of a request.
        outbox.Flush();
        _newest?.Actor.Tell(AggregateActor.Seal.Instance, ActorRefs.NoSender);
        _newest = null;
    }
}
