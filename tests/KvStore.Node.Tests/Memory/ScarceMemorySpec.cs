using KvStore.Node.Memory;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Node.Tests.Memory;

/// <summary>Tests which claims of a client proceed while a huge request has the overdraft.</summary>
public sealed class ScarceMemorySpec : IDisposable
{
    private const long MiB = 1 << 20, Limit = 8 * MiB;

    private readonly RequestMemory _memory = RequestMemory.OfNode(Limit, inFlight: () => 1);
    private readonly RequestMemory.Share _overdrawn;
    private readonly RequestMemory.Share _client;
    private readonly RequestMemory.Share _other;

    public ScarceMemorySpec()
    {
        _overdrawn = _memory.Open();
        _client = _memory.Open();
        _other = _memory.Open();
        Assert.True(_overdrawn.TryTake(2 * Limit));
    }

    public void Dispose()
    {
        _overdrawn.Dispose();
        _client.Dispose();
        _other.Dispose();
    }

    [Fact]
    public void Above_the_limit_even_a_lone_large_reply_needs_a_reservation()
    {
        _other.Change(Limit + 1);

        Assert.Equal(RequestMemory.MinRequestBytes, _memory.FirstReplyBytes);
    }

    [Fact]
    public void An_upload_leaves_room_for_requests_that_can_run_at_once()
    {
        Assert.False(Take(_other, 0, input: 6 * MiB).IsCompleted);

        Assert.True(Take(_client, MiB).IsCompleted);
    }

    [Fact]
    public void A_small_last_claim_of_a_share_that_holds_much_gets_the_overdraft()
    {
        Assert.True(Take(_client, MiB, input: 100).IsCompleted);
        _other.Change(Limit);
        var last = Take(_client, 200);

        _overdrawn.Dispose();

        Assert.True(last.IsCompleted);
    }

    [Fact]
    public void A_share_holds_up_others_that_are_refused_instead_of_waiting()
    {
        Assert.False(_overdrawn.HoldsUpOthers);

        Assert.False(_client.TryTake(Limit));

        Assert.True(_overdrawn.HoldsUpOthers);
    }

    [Fact]
    public void Nothing_is_reserved_ahead_for_a_command_that_has_arrived_in_parts()
    {
        Assert.True(Take(_client, 0, input: MiB).IsCompleted);

        Assert.False(_client.TryTakeAhead(MiB));
    }

    [Fact]
    public void The_holder_of_the_overdraft_reserves_nothing_ahead() => Assert.False(_overdrawn.TryTakeAhead(1));

    [Fact]
    public void At_most_half_of_the_limit_is_reserved_ahead()
    {
        Assert.True(_client.TryTakeAhead(Limit / 2));

        Assert.False(_client.TryTakeAhead(1));
    }

    [Fact]
    public async Task A_claim_that_is_granted_during_its_limited_wait_succeeds()
    {
        _other.Change(Limit);
        var claim = _client.TakeSoon(MiB, input: 0, new FakeTimeProvider());

        _other.Change(-Limit);

        Assert.True(await claim);
    }

    [Fact]
    public void The_end_of_a_connection_cancels_the_waits_of_its_request_and_of_its_reply()
    {
        var request = Take(_client, Limit);
        var reply = _client.TakeForReply(Limit, default).AsTask();

        _client.Dispose();

        Assert.True(request.IsCanceled);
        Assert.True(reply.IsCanceled);
    }

    [Fact]
    public void No_wait_begins_after_the_end_of_a_connection()
    {
        _client.Dispose();

        Assert.True(Take(_client, Limit).IsCompleted);
    }

    [Fact]
    public void A_claim_that_only_converts_its_input_proceeds_above_the_limit()
    {
        Assert.True(Take(_client, 0, input: MiB).IsCompleted);
        _other.Change(Limit);

        Assert.True(Take(_client, MiB).IsCompleted);
    }

    [Fact]
    public void An_idle_holder_passes_the_overdraft_on_although_others_fill_the_limit()
    {
        _other.Change(Limit);
        var waiting = Take(_client, MiB);

        _overdrawn.Change(-_overdrawn.Held);

        Assert.True(waiting.IsCompleted);
    }

    private static Task Take(RequestMemory.Share share, long bytes, long input = 0) => share.Take(bytes, input, default).AsTask();
}
