using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Tests.Leaders;

public sealed class ReplyCacheSpec
{
    private readonly ReplyCache _memory = new(new ReplyBudget(long.MaxValue));

    [Fact]
    public void Short_and_long_replies_keep_their_bytes_when_older_ones_are_evicted()
    {
        for (ulong i = 1; i <= 60; i++) _memory.Remember([new CachedReply(new RequestId(1, i), BytesOf(i))], TimeSpan.Zero);
        _memory.Settle(1, upTo: 20);
        for (ulong i = 1; i <= 60; i++)
            Assert.Equal(i > 20 ? BytesOf(i) : null, _memory.TryFind(new RequestId(1, i), out var kept) ? kept.ToArray() : null);

        static byte[] BytesOf(ulong number) => [.. Enumerable.Repeat((byte)number, (int)(number * 7 % 30))];
    }

    [Fact]
    public void Beyond_the_nodes_budget_the_oldest_replies_of_all_partitions_are_evicted_and_reported_as_lost()
    {
        const int limit = 100_000, replies = 5000;
        var budget = new ReplyBudget(limit);
        var idle = new ReplyCache(budget);
        var busy = new ReplyCache(budget);
        for (var number = 1; number <= replies; number++)
        {
            (number <= 300 ? idle : busy).Remember(
                [new CachedReply(new RequestId(1, (ulong)number), new byte[100])], TimeSpan.FromMilliseconds(number));
            Assert.InRange(budget.Used, 100L * (idle.Count + busy.Count), limit);
        }
        var now = TimeSpan.FromMilliseconds(replies);
        Assert.Equal((0, replies - 300), (idle.Count, idle.IntactFor(now).TotalMilliseconds));
        Assert.InRange(busy.Count, 150, 500);
        Assert.Equal(busy.Count, busy.IntactFor(now).TotalMilliseconds);
        busy.Clear();
        Assert.Equal(0, budget.Used);
    }

    [Fact]
    public void Replies_that_a_session_has_received_are_evicted_and_the_rest_are_kept()
    {
        for (var number = 1UL; number <= 10; number++) Remember(session: 1, number, at: 0);
        Remember(session: 2, 3, at: 0);
        _memory.Settle(session: 1, upTo: 7);
        Assert.False(_memory.TryFind(new RequestId(1, 7), out _));
        Assert.True(_memory.TryFind(new RequestId(1, 8), out var answer));
        Assert.Equal([8], answer.ToArray());
        Assert.True(_memory.TryFind(new RequestId(2, 3), out _));
        Assert.Equal(4, _memory.Count);
    }

    [Fact]
    public void A_fast_session_that_settles_does_not_evict_the_reply_of_a_slow_one()
    {
        Remember(session: 2, 1, at: 0);
        for (var number = 1UL; number <= 3UL * ReplyCache.MaxReplies; number++)
        {
            _memory.Settle(session: 1, upTo: number - 1);
            Remember(session: 1, number, at: 1);
        }
        Assert.True(_memory.TryFind(new RequestId(2, 1), out _));
        Assert.Equal(2, _memory.Count);
    }

    [Fact]
    public void The_cache_stays_within_its_bounds_and_evicts_the_oldest_first()
    {
        for (var number = 1UL; number <= 3UL * ReplyCache.MaxReplies; number++)
        {
            Remember(session: number % 7, number, at: number / 1000.0);
            Assert.True(_memory.Count <= ReplyCache.MaxReplies);
        }
        Assert.False(_memory.TryFind(new RequestId(1, 1), out _));
        Assert.True(_memory.TryFind(new RequestId(3UL * ReplyCache.MaxReplies % 7, 3UL * ReplyCache.MaxReplies), out _));
    }

    [Fact]
    public void For_a_large_reply_only_the_fact_of_completion_is_cached()
    {
        _memory.Remember([new CachedReply(new RequestId(1, 1), new byte[ReplyCache.MaxSequenceBytes + 1])], TimeSpan.Zero);
        Assert.True(_memory.TryFind(new RequestId(1, 1), out var answer));
        Assert.True(answer.IsEmpty);
    }

    [Fact]
    public void Idle_sessions_are_evicted()
    {
        for (var session = 1UL; session <= 100; session++) Remember(session, 1, at: 0);
        Remember(session: 200, 1, at: ReplyCache.KeepFor.TotalSeconds);
        Assert.Equal(1, _memory.Count);
    }

    [Fact]
    public void Settled_replies_do_not_count_as_lost()
    {
        Remember(session: 1, 1, at: 2);
        _memory.Settle(session: 1, upTo: 1);
        Assert.Equal(8, IntactFor(at: 10));
    }

    [Fact]
    public void A_new_or_cleared_cache_knows_nothing_of_earlier_commands()
    {
        Assert.Equal((0, 5), (IntactFor(at: 10), IntactFor(at: 15)));
        _memory.Clear();
        Assert.Equal((0, 5), (IntactFor(at: 20), IntactFor(at: 25)));
        _memory.MarkIncomplete(TimeSpan.FromSeconds(28));
        Assert.Equal(2, IntactFor(at: 30));
    }

    [Fact]
    public void The_cache_is_intact_only_since_the_newest_reply_that_it_has_evicted_unsettled()
    {
        Remember(session: 1, 1, at: 0);
        Remember(session: 2, 1, at: 30);
        for (var number = 1UL; number <= ReplyCache.MaxReplies; number++) Remember(session: 3, number, at: 40);
        Assert.False(_memory.TryFind(new RequestId(2, 1), out _));
        Assert.Equal(11, IntactFor(at: 41));
    }

    private int IntactFor(int at) => (int)_memory.IntactFor(TimeSpan.FromSeconds(at)).TotalSeconds;

    private void Remember(ulong session, ulong number, double at) =>
        _memory.Remember([new CachedReply(new RequestId(session, number), new[] { (byte)number })], TimeSpan.FromSeconds(at));
}
