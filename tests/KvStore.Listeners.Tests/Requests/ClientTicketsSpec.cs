using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Requests;

/// <summary>Tests the tickets of .NET clients. The test plays the coordinator, and moves the clock.</summary>
public sealed class ClientTicketsSpec : ActorSpec
{
    private const int Large = 2 << 20;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly RequestMemory _memory = RequestMemory.OfNode(Large);
    private readonly AdmissionGate _gate;
    private readonly ClientQueue _queue;

    public ClientTicketsSpec() : base(TestClock.Configuration)
    {
        _gate = new AdmissionGate(Sys.Scheduler, Budget, ceiling: 0);
        _queue = new ClientQueue(ClientSender.Of(Sys, TestActor, _gate, _memory), _gate, ThreadPoolQueue.Instance);
    }

    private TestClock Clock => (TestClock)Sys.Scheduler;

    [Fact]
    public async Task A_large_write_beyond_the_limit_neither_waits_nor_starves_the_requests_that_do()
    {
        Put(1, "a", Large);
        var first = ExpectPut(1);
        using var other = new PortTicket(_gate, ThreadPoolQueue.Instance);
        var waiting = other.TakeBytes(Large).AsTask();
        Put(2, "b", Large);
        ExpectPut(2);

        first.Tell(new ClientProtocol.Busy(default));

        Assert.True(await waiting.WaitAsync(HangGuard.Timeout));
    }

    [Fact]
    public async Task An_unanswered_write_returns_its_ticket_and_its_late_reply_is_delivered()
    {
        Put(1, "a", Large);
        var unanswered = ExpectPut(1);
        using var other = new PortTicket(_gate, ThreadPoolQueue.Instance);
        var waiting = other.TakeBytes(Large).AsTask();
        Assert.False(waiting.IsCompleted);


        // The sender takes one jump of the clock for a pause of its node, and waits a little longer.
        Clock.Advance(2 * Budget);
        Clock.Advance(Budget);

        Assert.True(await waiting.WaitAsync(HangGuard.Timeout));
        Assert.Equal(0, _gate.Load);
        unanswered.Tell(new ClientProtocol.Busy(default));
        ExpectMsg<ClientProtocol.Busy>();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_read_waits_at_its_port_for_memory_for_up_to_half_of_its_timeout(bool isLate)
    {
        using var other = _memory.Reads!.Open();
        Assert.True(other.TryTake(Large));
        Send(new ClientProtocol.Get(new RequestId(1, 1), KeyOf("a"), Budget));
        var get = ExpectMsg<ClientProtocol.Get>(first => first.ReplyLimit is > 0 and < Large);
        LastSender.Tell(new ReplyShortage(Large).ReplyTo(get.Request));
        AwaitCondition(() => _memory.Reads.Waiting == 1);

        if (isLate)
        {
            Clock.Advance(Budget / 2);
            ExpectMsg<ClientProtocol.Busy>();
            other.Dispose();
        }
        else
        {
            other.Dispose();
            ExpectMsg<ClientProtocol.Get>(second => second.ReplyLimit >= Large);
            Assert.InRange(_memory.Held, 2 * Large, 3 * Large);
            LastSender.Tell(new ClientProtocol.GetDone(get.Request, GetResult.Done, SiblingSet.Empty, default));
            ExpectMsg<ClientProtocol.GetDone>();
        }
        AwaitCondition(() => _memory.Held == 0);
    }

    private static BucketKey KeyOf(string name) => new(BucketName.Default, Key.Of(name));

    private void Put(ulong number, string key, int bytes) =>
        Send(new ClientProtocol.Put(new RequestId(1, number), KeyOf(key), new byte[bytes], Budget));

    private void Send(ClientProtocol.IClientRequest request) =>
        _queue.Submit(request, new ClientReply(new ActorChannel(TestActor, sender: null)));

    private IActorRef ExpectPut(ulong number)
    {
        Assert.Equal(number, ExpectMsg<ClientProtocol.Put>().Request.Sequence);
        return LastSender;
    }
}
