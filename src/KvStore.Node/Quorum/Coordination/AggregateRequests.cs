using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;

namespace KvStore.Node.Coordination;

/// <summary>
/// The handovers that the coordinator has sent to one <see cref="AggregateActor"/>. An actor that stops loses its mailbox, so it
/// takes the remaining requests from here, and each is ended exactly once. Thread-safe.
/// </summary>
internal sealed class AggregateRequests
{
    public const int Capacity = 128;

    private readonly Lock _gate = new();
    private Start? _last;
    private int _added;

    /// <summary>Returns the message that starts the request, or null if the actor is full or has stopped.</summary>
    public Start? TryAdd(QuorumRequest request, IActorRef aggregate)
    {
        lock (_gate)
        {
            if (_added == Capacity) return null;
            request.Self = new HostedAddress(aggregate, _added);
            _added++;
            _last = new Start(request, _last);
            return _last;
        }
    }

    /// <summary>Refuses further requests, and takes those that have not started, oldest first.</summary>
    public List<QuorumRequest> Close()
    {
        lock (_gate) _added = Capacity;
        var waiting = new List<QuorumRequest>();
        for (var start = _last; start is not null; start = start.Previous)
        {
            var request = start.TryTake();
            if (request is not null) waiting.Add(request);
        }
        waiting.Reverse();
        return waiting;
    }

    /// <summary>To the aggregate: runs a request.</summary>
    public sealed class Start(QuorumRequest request, Start? previous) : Handover<QuorumRequest>(request), ISelfAddressed
    {
        public Start? Previous => previous;
    }
}
