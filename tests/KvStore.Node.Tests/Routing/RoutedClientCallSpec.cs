using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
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

    [Theory]
    [InlineData(1, 0, 2000)]
    [InlineData(1, 5, 5)]
    [InlineData(2, 0, 0)]
    public void A_lost_reply_is_replaced_by_the_late_reply_of_the_only_abandoned_attempt(
        int abandoned, int lastBytes, int expectedBytes)
    {
        var run = new ClientProtocol.RunCommand(
            new RequestId(1, 1), new(BucketName.Default, Key.Of("k")), new byte[1], TimeSpan.MaxValue);
        var client = new Client(run);
        var call = CallOf(run, client);
        call.BeginAttempt(call.Term.Above(), NodeId.None);
        while (call.Attempts <= abandoned)
        {
            Assert.True(call.TryEndAttempt(call.Attempts));
            call.OnInterrupted();
            call.BeginAttempt(call.Term.Above(), NodeId.None);
        }

        Answer(attempt: 1, bytes: 2000);
        Assert.Empty(client.Replies);
        Answer(call.Attempts, lastBytes);

        Assert.Equal(expectedBytes, Assert.IsType<ClientProtocol.CommandDone>(Assert.Single(client.Replies)).Answer.Length);

        void Answer(int attempt, int bytes) => new AttemptAddress(call, attempt).Tell(
            new ClientProtocol.CommandDone(run.Request, RequestResult.Done, default, new byte[bytes]), ActorRefs.NoSender);
    }

    private static RoutedClientCall CallOf(ClientProtocol.ILeaderRequest request, IActorRef client) => new(
        new RequestEnvelope(request, RequestOrigin.Client, client), ActorRefs.Nobody, default, TimeSpan.Zero, TimeSpan.MaxValue);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (RoutedClientCall Call, WeakReference Value) Answered()
    {
        var value = new byte[100];
        var put = new ClientProtocol.Put(new RequestId(1, 1), new(BucketName.Default, Key.Of("k")), value, TimeSpan.MaxValue);
        var call = CallOf(put, new Client(put));
        call.Reply(new ClientProtocol.Busy(put.Request));
        return (call, new WeakReference(value));
    }

    /// <summary>Refers to its request, as the listeners' reply addresses do.</summary>
    private sealed class Client(ClientProtocol.IClientRequest request) : MinimalActorRef
    {
        public List<object> Replies { get; } = [];

        public override ActorPath Path => ActorRefs.Nobody.Path / $"{request.Request.Sequence}";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => Replies.Add(message);
    }
}
