using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Tests.Routing;

public sealed class RoutedClientCallSpec
{
    /// <summary>Each partition's route keeps its last call until the next one arrives.</summary>
    [Fact]
    public void An_answered_call_keeps_no_value_alive_not_even_through_its_client()
    {
        var (call, value) = Answered();
        GC.Collect();
        Assert.False(value.IsAlive);
        GC.KeepAlive(call);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (RoutedClientCall Call, WeakReference Value) Answered()
    {
        var value = new byte[100];
        var put = new ClientProtocol.Put(new RequestId(1, 1), new(BucketName.Default, Key.Of("k")), value, TimeSpan.MaxValue);
        var call = new RoutedClientCall(put, new PartitionId(0), new Client(put), TimeSpan.Zero, TimeSpan.MaxValue);
        call.Reply(new ClientProtocol.Busy(put.Request));
        return (call, new WeakReference(value));
    }

    /// <summary>Refers to its request, as the listeners' reply addresses do.</summary>
    private sealed class Client(ClientProtocol.Put request) : MinimalActorRef
    {
        public override ActorPath Path => ActorRefs.Nobody.Path / $"{request.Request.Sequence}";

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}
