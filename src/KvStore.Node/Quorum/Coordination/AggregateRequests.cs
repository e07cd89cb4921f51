using Akka.Actor;
using KvStore.Node.Addresses;

namespace KvStore.Node.Coordination;

/// <summary>
/// The open requests of one <see cref="AggregateActor"/>, including those still in its mailbox, so that each is ended exactly
/// once even if the actor stops early. The coordinator adds them, and the actor removes them. Thread-safe.
/// </summary>
internal sealed class AggregateRequests
{
    public const int Capacity = 128;

    private readonly Lock _gate = new();
    private readonly QuorumRequest?[] _open = new QuorumRequest?[Capacity];
    private int _added;

    /// <summary>Returns false if the actor has had all its requests, or has stopped.</summary>
    public bool TryAdd(QuorumRequest request, IActorRef aggregate)
    {
        lock (_gate)
        {
            if (_added == Capacity) return false;
            request.Self = new HostedAddress(aggregate, _added);
            _open[_added++] = request;
            return true;
        }
    }

    /// <summary>Returns the request at an address, or null if it has ended.</summary>
    public QuorumRequest? Find(HostedAddress address) => _open[address.Number];

    public void Remove(QuorumRequest request) => _open[request.Self.Number] = null;

    /// <summary>Refuses further requests, and returns the open ones.</summary>
    public List<QuorumRequest> Close()
    {
        lock (_gate) _added = Capacity;
        var open = new List<QuorumRequest>();
        foreach (var request in _open)
        {
            if (request is not null) open.Add(request);
        }
        return open;
    }
}
