using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Node.Addresses;
using KvStore.Node.Coordination;

namespace KvStore.Node.Tests.Coordination;

public sealed class HostedAddressSpec
{
    [Fact]
    public void An_address_does_not_keep_an_ended_request_alive()
    {
        var requests = new AggregateRequests();
        var (address, request) = AddAndTake(requests);

        GC.Collect();

        Assert.False(request.IsAlive);
        Assert.Empty(requests.Close());
        GC.KeepAlive(address);
    }

    [Fact]
    public void An_aggregate_that_stops_gets_the_requests_that_it_has_not_taken_and_no_more()
    {
        var requests = new AggregateRequests();
        QuorumRequest[] sent = [new IdleRequest(), new IdleRequest(), new IdleRequest()];
        var starts = Array.ConvertAll(sent, request => requests.TryAdd(request, ActorRefs.Nobody)!);
        starts[0].Take();

        Assert.Equal(sent[1..], requests.Close());
        Assert.Null(requests.TryAdd(new IdleRequest(), ActorRefs.Nobody));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (HostedAddress Address, WeakReference Request) AddAndTake(AggregateRequests requests)
    {
        var request = new IdleRequest();
        Assert.Same(request, requests.TryAdd(request, ActorRefs.Nobody)!.Take());
        return (request.Self, new WeakReference(request));
    }

    private sealed class IdleRequest : QuorumRequest
    {
        public override void OnStart() => throw new NotSupportedException();

        public override void OnMessage(object message) => throw new NotSupportedException();

        public override void OnEnded() => throw new NotSupportedException();
    }
}
