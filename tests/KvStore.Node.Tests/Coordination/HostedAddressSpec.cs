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
        var (address, request) = AddAndRemove(requests);

        GC.Collect();

        Assert.False(request.IsAlive);
        Assert.Null(requests.Find(address));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (HostedAddress Address, WeakReference Request) AddAndRemove(AggregateRequests requests)
    {
        var request = new IdleRequest();
        Assert.True(requests.TryAdd(request, ActorRefs.Nobody));
        Assert.Same(request, requests.Find(request.Self));
        requests.Remove(request);
        return (request.Self, new WeakReference(request));
    }

    private sealed class IdleRequest : QuorumRequest
    {
        public override void OnStart() => throw new NotSupportedException();

        public override void OnMessage(object message) => throw new NotSupportedException();

        public override void OnEnded() => throw new NotSupportedException();
    }
}
