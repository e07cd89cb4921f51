using Akka.Actor;
using Akka.TestKit.Xunit2;
using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

public sealed class LargeRequestsSpec : TestKit
{
    private const int Limit = 1 << 20;
    private readonly RequestMemory _memory = new(Limit);
    private readonly LargeRequests _requests;

    public LargeRequestsSpec() => _requests = new LargeRequests(_memory.Open());

    [Fact]
    public async Task Reading_pauses_until_a_reply_makes_room()
    {
        var replyTo = Charge(Limit);
        var room = _requests.WaitForRoom().AsTask();
        Assert.False(room.IsCompleted);

        replyTo.Tell("done");
        await ExpectMsgAsync("done");
        await room;
        Assert.Equal(0, _memory.Held);
    }

    [Fact]
    public void A_request_without_a_reply_is_released_once()
    {
        var replyTo = Charge(Limit);
        _requests.Expire(TimeSpan.FromSeconds(30));
        Assert.Equal(RequestMemory.CopiesOfWrite * Limit, _memory.Held);
        _requests.Expire(TimeSpan.FromMinutes(2));
        replyTo.Tell("late");
        Assert.Equal(0, _memory.Held);
    }

    private IActorRef Charge(int bytes) => _requests.Charge((IInternalActorRef)TestActor, bytes, TimeSpan.Zero);
}
