using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Tests.Memory;

public sealed class ClientMemorySpec : ActorSpec
{
    private const int Limit = 1 << 20;
    private static readonly ClientProtocol.Busy Reply = new(Request: default);
    private readonly RequestMemory _memory = new(Limit);
    private readonly ClientMemory _requests;
    private bool _isDisconnected;

    public ClientMemorySpec() : base(TestClock.Configuration)
    {
        _requests = new ClientMemory(_memory.Open(), Sys.Scheduler.Advanced, () => _isDisconnected = true);
        Assert.True(_memory.Open().TryTake(Limit));
    }

    /// <summary>Without the overdraft, which another client has.</summary>
    private long Held => _memory.Held - Limit;

    [Fact]
    public async Task Reading_pauses_until_a_reply_makes_room()
    {
        var replyTo = Charge(Limit);
        var room = _requests.WaitForRoom(0).AsTask();
        Assert.False(room.IsCompleted);

        replyTo.OnReply(Reply);
        await ExpectMsgAsync(Reply);
        await room;
        Assert.Equal(0, Held);
    }

    [Fact]
    public async Task A_request_without_a_reply_is_released_once_although_reading_has_paused()
    {
        var replyTo = Charge(Limit);
        var room = _requests.WaitForRoom(0).AsTask();
        var clock = (TestClock)Sys.Scheduler;
        clock.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(RequestMemory.CopiesOfWrite * Limit, Held);
        clock.Advance(TimeSpan.FromMinutes(2));
        await room;
        replyTo.OnReply(Reply);
        Assert.Equal(0, Held);
    }

    [Fact]
    public void A_reply_is_charged_until_it_is_sent_and_only_that_of_a_read_is_withheld()
    {
        Assert.False(_requests.TryQueue(Limit, mayWithhold: true));
        Assert.True(_requests.TryQueue(Limit, mayWithhold: false));
        Assert.Equal(Limit, Held);
        _requests.OnSent(Limit);
        Assert.Equal(0, Held);
    }

    [Fact]
    public async Task A_client_that_stalls_in_a_request_is_disconnected_once_another_needs_its_memory()
    {
        var clock = (TestClock)Sys.Scheduler;
        await _requests.WaitForRoom(Limit / 8);
        clock.Advance(2 * RequestMemory.StallsWithin);
        Assert.Equal((false, Limit / 2L), (_isDisconnected, Held));

        using var other = _memory.Open();
        var room = other.Take(Limit / 2, input: 0, default).AsTask();
        clock.Advance(2 * RequestMemory.StallsWithin);
        await room.WaitAsync(HangGuard.Timeout);
        Assert.True(_isDisconnected);
    }

    private ClientReply Charge(int bytes) => new(new ActorChannel(TestActor, sender: null), bytes: _requests.Charge(bytes));
}
