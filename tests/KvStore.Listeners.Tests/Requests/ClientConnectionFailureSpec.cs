using Akka.Actor;
using Akka.Event;
using KvStore.Client;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Sending;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Requests;

/// <summary>Plants bugs in the node's end of a .NET client's connection. The test plays the client and the coordinator.</summary>
public sealed class ClientConnectionFailureSpec() : ActorSpec(KvClient.Configuration)
{
    private const int Room = 1 << 20;

    private readonly TaskCompletionSource<Exception> _reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RequestMemory _memory = new(Room);
    private readonly PortRequests _requests = new();

    [Fact]
    public async Task A_bug_in_reading_a_request_closes_the_connection_and_is_reported()
    {
        var client = await SendRequest(accepts: _ => throw new InvalidOperationException("planted"));

        await AssertClosed(client);
    }

    [Fact]
    public async Task A_reply_that_cannot_be_encoded_closes_the_connection_and_does_not_fail_its_sender()
    {
        var client = await SendRequest(accepts: _ => true);
        ExpectMsg<ClientProtocol.Get>();

        LastSender.Tell(new Unregistered());

        await AssertClosed(client);
    }

    [Fact]
    public async Task A_read_whose_reply_finds_no_memory_counts_as_failed()
    {
        await SendRequest(accepts: _ => true);
        var get = ExpectMsg<ClientProtocol.Get>();
        using var others = _memory.Open();
        Assert.True(others.TryTake(Room));
        others.TryTake(Room);
        var dot = new Dot(Incarnation.Of(new NodeId(1, 1), 1, 1), 1);
        var state = SiblingSet.Of(VersionVector.Of(dot), [Sibling.OfValue(dot, new byte[Room / 2])]);

        LastSender.Tell(new ClientProtocol.GetDone(get.Request, GetResult.Done, state, default));

        Assert.Equal(1, _requests.ClientKeys.Failed);
        Assert.Equal(0, _requests.ClientKeys.Done);
    }

    [Fact]
    public async Task An_unanswered_request_counts_as_failed_once()
    {
        var tally = _requests.ClientKeys;
        await SendRequest(accepts: _ => true);
        var get = ExpectMsg<ClientProtocol.Get>();
        tally.ExpireUnanswered();
        Assert.Equal(0, tally.Failed);

        tally.ExpireUnanswered();
        LastSender.Tell(new ClientProtocol.GetDone(get.Request, GetResult.Done, SiblingSet.Empty, default));
        tally.ExpireUnanswered();

        Assert.Equal(1, tally.Failed);
        Assert.Equal(0, tally.Done);
    }

    private async Task<DirectConnection> SendRequest(Func<IWireMessage, bool> accepts)
    {
        var connections = SocketTransport.Of(Sys)!.Connections;
        connections.Answer("node", Room, served =>
        {
            served.OnFailure = failure => _reported.TrySetResult(failure);
            var work = ThreadPoolQueue.Instance;
            var gate = new AdmissionGate(Sys.Scheduler, HangGuard.Timeout, ceiling: 0);
            var attempts = new RequestSender(() => TestActor, new SchedulerTime(Sys.Scheduler), new InlineQueue());
            var sender = new ClientSender(TestActor, attempts, _memory, PortFailures.Get(Sys));
            var session = new ClientSession(new ClientQueue(sender, gate, work), operations: null!, _requests, null);
            _ = new ClientConnection(served, session, accepts, Sys.Scheduler, () => default, _memory, NoLogger.Instance).Read();
        });
        var own = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        var client = (await connections.OpenConnection(own, "node", Room)).DirectConnection!;
        var key = new BucketKey(BucketName.Default, Key.Of("k"));
        client.Send(WireCodec.EncodeNumbered(new ClientProtocol.Get(new RequestId(1, 1), key, HangGuard.Timeout)));
        return client;
    }

    private async Task AssertClosed(DirectConnection client)
    {
        await client.Read(_ => { }).WaitAsync(HangGuard.Timeout);
        await _reported.Task.WaitAsync(HangGuard.Timeout);
        await AwaitAssertAsync(() => Assert.Equal(0, _memory.Held));
    }

    private sealed class Unregistered : IWireMessage;

    /// <summary>Handles a reply before the test's <c>Tell</c> returns.</summary>
    private sealed class InlineQueue : IWorkQueue
    {
        public void Post(IThreadPoolWorkItem work) => work.Execute();

        public void Defer(IThreadPoolWorkItem work) => work.Execute();
    }
}
