using Akka.Actor;
using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

public sealed class LargeRequestsSpec : ActorSpec
{
    private const int Limit = 1 << 20;
    private readonly RequestMemory _memory = new(Limit);
    private readonly LargeRequests _requests;

    public LargeRequestsSpec() : base(TestClock.Configuration) =>
        _requests = new LargeRequests(_memory.Open(), Sys.Scheduler.Advanced);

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
    public async Task A_request_without_a_reply_is_released_once_although_reading_has_paused()
    {
        var (replyTo, room, clock) = (Charge(Limit), _requests.WaitForRoom().AsTask(), (TestClock)Sys.Scheduler);
        clock.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(RequestMemory.CopiesOfWrite * Limit, _memory.Held);
        clock.Advance(TimeSpan.FromMinutes(2));
        await room;
        replyTo.Tell("late");
        Assert.Equal(0, _memory.Held);
    }

    private IActorRef Charge(int bytes) => _requests.Charge((IInternalActorRef)TestActor, bytes);
}
