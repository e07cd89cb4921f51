using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.AntiEntropy;

public sealed class ExchangeScheduleSpec
{
    private static readonly ExchangePair WithB = new(Partition, B);
    private static readonly ExchangePair WithC = new(Partition, C);
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [Fact]
    public void Dirty_pairs_come_first_and_no_more_than_the_limit_are_in_flight()
    {
        var schedule = Started(limit: 1);
        schedule.MarkDirty(WithC, TimeSpan.FromMinutes(11));
        Assert.Equal(WithC, schedule.TakeDue(TimeSpan.FromMinutes(11), AllReachable));
        Assert.Null(schedule.TakeDue(TimeSpan.FromMinutes(11), AllReachable));
        schedule.OnEnded(WithC, complete: true, TimeSpan.FromMinutes(11), 0.5);
        Assert.Equal(WithB, schedule.TakeDue(TimeSpan.FromMinutes(11), AllReachable));
    }

    [Theory]
    [InlineData(true, 80, 400, true)]
    [InlineData(true, 80, 4000, false)]
    [InlineData(true, 0, 0, false)]
    [InlineData(false, 80, 400, false)]
    public void The_limit_rises_only_while_small_replicas_are_refilled_from_another_site(
        bool isIncomplete, int roundTripMilliseconds, int repairMilliseconds, bool rises)
    {
        var schedule = Started(limit: 1);
        schedule.Observe(isIncomplete, TimeSpan.FromMilliseconds(roundTripMilliseconds));
        var first = schedule.TakeDue(Interval, AllReachable)!.Value;
        Assert.Null(schedule.TakeDue(Interval, AllReachable));

        schedule.OnEnded(first, complete: true, Interval + TimeSpan.FromMilliseconds(repairMilliseconds), 0.5, differed: true);

        Assert.NotNull(schedule.TakeDue(2 * Interval, AllReachable));
        Assert.Equal(rises, schedule.TakeDue(2 * Interval, AllReachable) is not null);
    }

    [Fact]
    public void A_pair_waits_for_hints_until_they_are_delivered_or_it_is_due_for_another_reason()
    {
        var schedule = Started(limit: 1);
        schedule.MarkDirtyAfterHints(WithB, TimeSpan.Zero);
        schedule.MarkDirtyAfterHints(WithC, TimeSpan.Zero);
        Assert.Null(schedule.TakeDue(TimeSpan.Zero, AllReachable, awaitsHints: _ => true));
        Assert.Equal(WithC, schedule.TakeDue(TimeSpan.Zero, AllReachable, awaitsHints: peer => peer == B));
        schedule.OnEnded(WithC, complete: true, TimeSpan.Zero, 0.5);

        schedule.MarkDirtyAfterHints(WithC, TimeSpan.Zero);
        schedule.MarkDirty(WithC, TimeSpan.Zero);
        Assert.Equal(WithC, schedule.TakeDue(TimeSpan.Zero, AllReachable, awaitsHints: _ => true));
        schedule.OnEnded(WithC, complete: true, TimeSpan.Zero, 0.5);

        Assert.Equal(WithB, schedule.TakeDue(Interval, AllReachable, awaitsHints: _ => true));
    }

    [Fact]
    public void A_declined_pair_keeps_its_place()
    {
        var schedule = Started(limit: 1);
        schedule.MarkDirty(WithB, TimeSpan.Zero);
        schedule.MarkDirty(WithC, TimeSpan.Zero);
        Assert.Equal(WithB, schedule.TakeDue(TimeSpan.Zero, AllReachable));

        schedule.OnDeclined(WithB, TimeSpan.Zero);

        Assert.Equal(WithB, schedule.TakeDue(TimeSpan.FromSeconds(1), AllReachable));
    }

    [Fact]
    public void A_declined_exchange_is_retried_soon_and_a_failed_one_when_its_peer_has_recovered()
    {
        var schedule = Started(limit: 1);
        var second = TimeSpan.FromSeconds(1);
        schedule.MarkDirty(WithB, TimeSpan.Zero);
        Assert.Equal(WithB, schedule.TakeDue(TimeSpan.Zero, AllReachable));

        schedule.OnDeclined(WithB, TimeSpan.Zero);
        Assert.Null(schedule.TakeDue(TimeSpan.Zero, AllReachable));
        Assert.Equal(WithB, schedule.TakeDue(second, AllReachable));

        schedule.OnEnded(WithB, complete: false, second, 0.5);
        Assert.Null(schedule.TakeDue(2 * second, AllReachable));
        schedule.RetryDirty(pair => pair.Peer == B, 2 * second);
        Assert.Equal(WithB, schedule.TakeDue(2 * second, AllReachable));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Attempts_that_did_not_wait_for_their_backoff_do_not_lengthen_it(bool isMarked)
    {
        var retryAfter = TimeSpan.FromSeconds(5);
        var schedule = new ExchangeSchedule(Interval, retryAfter, Timeout, limit: 1);
        schedule.OnPairs([WithB], TimeSpan.Zero, () => 1);
        schedule.MarkDirty(WithB, TimeSpan.Zero);
        for (var attempt = 0; attempt < 7; attempt++)
        {
            if (isMarked) schedule.MarkDirty(WithB, TimeSpan.Zero);
            else schedule.RetryDirty(_ => true, TimeSpan.Zero);
            Assert.Equal(WithB, schedule.TakeDue(TimeSpan.Zero, AllReachable));
            schedule.OnEnded(WithB, complete: false, TimeSpan.Zero, random: 0.5);
        }

        Assert.Equal(WithB, schedule.TakeDue(retryAfter, AllReachable));
    }

    [Fact]
    public void The_limit_rises_no_further_than_the_memory_allows()
    {
        var schedule = new ExchangeSchedule(Interval, Interval, Interval, limit: 1) { Affordable = 3 };
        schedule.OnPairs(Enumerable.Range(0, 20).Select(i => WithB with { Partition = new(i) }), TimeSpan.Zero, () => 0);
        schedule.Observe(isIncomplete: true, TimeSpan.FromMilliseconds(80));
        var first = schedule.TakeDue(TimeSpan.Zero, AllReachable)!.Value;
        schedule.OnEnded(first, complete: true, TimeSpan.Zero, 0.5, differed: true);

        Assert.Equal(3, Enumerable.Range(0, 20).Count(_ => schedule.TakeDue(TimeSpan.Zero, AllReachable) is not null));
    }

    [Fact]
    public void Pairs_that_are_due_together_go_peer_by_peer()
    {
        var otherWithB = WithB with { Partition = new PartitionId(Partition.Value + 1) };
        var schedule = new ExchangeSchedule(Interval, Interval, Interval, limit: 2);
        schedule.OnPairs([WithB, WithC, otherWithB], TimeSpan.Zero, () => 0);

        Assert.Equal(WithB, schedule.TakeDue(TimeSpan.Zero, AllReachable));
        Assert.Equal(otherWithB, schedule.TakeDue(TimeSpan.Zero, AllReachable));
    }

    [Fact]
    public void Writes_that_a_former_primary_lacks_make_all_pairs_of_the_partition_due()
    {
        var schedule = Started(limit: 2);
        schedule.MarkDirty(new ExchangePair(Partition, D), TimeSpan.Zero);
        Assert.Equal(WithB, schedule.TakeDue(TimeSpan.Zero, AllReachable));
        Assert.Equal(WithC, schedule.TakeDue(TimeSpan.Zero, AllReachable));
    }

    [Fact]
    public void An_exchange_is_abandoned_only_after_a_timeout_without_progress()
    {
        var schedule = Started(limit: 1);
        var pair = schedule.TakeDue(Interval, AllReachable)!.Value;
        schedule.OnProgress(pair, Interval + (Timeout / 2));
        Assert.Null(schedule.TakeDue(Interval + Timeout, AllReachable));
        Assert.NotNull(schedule.TakeDue(Interval + (2 * Timeout), AllReachable));
    }

    [Fact]
    public void A_failed_pair_is_retried_with_backoff()
    {
        var schedule = Started(limit: 2);
        var now = TimeSpan.FromMinutes(10);
        schedule.TakeDue(now, AllReachable);
        schedule.TakeDue(now, AllReachable);
        schedule.OnEnded(WithB, complete: false, now, 0.5);
        Assert.Null(schedule.TakeDue(now + TimeSpan.FromSeconds(4), AllReachable));
        Assert.Equal(WithB, schedule.TakeDue(now += TimeSpan.FromSeconds(5), AllReachable));
        schedule.OnEnded(WithB, complete: false, now, 0.5);
        Assert.Null(schedule.TakeDue(now + TimeSpan.FromSeconds(9), AllReachable));
        Assert.Equal(WithB, schedule.TakeDue(now + TimeSpan.FromSeconds(10), AllReachable));
    }

    [Fact]
    public void A_pair_that_differed_is_compared_again_soon_until_it_is_equal()
    {
        var schedule = Started(limit: 1);
        var now = Interval;
        schedule.TakeDue(now, Without(C));
        schedule.OnEnded(WithB, complete: true, now, 0.5, differed: true);
        Assert.Equal(WithB, schedule.TakeDue(now += TimeSpan.FromSeconds(5), Without(C)));
        schedule.OnEnded(WithB, complete: true, now, 0.5);
        Assert.Null(schedule.TakeDue(now + Interval / 2, Without(C)));
    }

    [Fact]
    public void An_unreachable_node_is_due_as_soon_as_it_is_reachable_again()
    {
        var schedule = Started(limit: 2);
        var now = TimeSpan.FromMinutes(10);
        Assert.Equal(WithC, schedule.TakeDue(now, Without(B)));
        Assert.Null(schedule.TakeDue(now += TimeSpan.FromHours(2), Without(B)));
        Assert.Equal(WithB, schedule.TakeDue(now, AllReachable));
    }

    [Fact]
    public void A_dirty_mark_stays_until_an_exchange_that_began_after_it_is_complete()
    {
        var schedule = Started(limit: 1);
        var now = TimeSpan.FromMinutes(1);
        schedule.MarkDirty(WithC, now);
        Assert.Equal(WithC, schedule.TakeDue(now, AllReachable));
        schedule.OnEnded(WithC, complete: false, now, 0.5);
        Assert.Equal(WithC, schedule.TakeDue(now += Interval, AllReachable));
        schedule.MarkDirty(WithC, now);
        schedule.OnEnded(WithC, complete: true, now, 0.5);
        Assert.Equal(WithC, schedule.TakeDue(now, AllReachable));
        schedule.OnEnded(WithC, complete: true, now, 0.5);
        Assert.Equal(WithB, schedule.TakeDue(now, AllReachable));
    }

    [Fact]
    public void An_unfinished_exchange_times_out_and_frees_its_slot()
    {
        var schedule = Started(limit: 1);
        var now = TimeSpan.FromMinutes(10);
        schedule.MarkDirty(WithB, now);
        Assert.Equal(WithB, schedule.TakeDue(now, AllReachable));
        Assert.Null(schedule.TakeDue(now + Timeout - TimeSpan.FromSeconds(1), AllReachable));
        Assert.Equal(WithC, schedule.TakeDue(now += Timeout, AllReachable));
        schedule.OnEnded(WithB, complete: true, now, 0.5);
        Assert.Null(schedule.TakeDue(now, AllReachable));
        schedule.OnEnded(WithC, complete: true, now, 0.5);
        Assert.Equal(WithB, schedule.TakeDue(now + TimeSpan.FromSeconds(5), AllReachable));
    }

    private static ExchangeSchedule Started(int limit)
    {
        var schedule = new ExchangeSchedule(Interval, TimeSpan.FromSeconds(5), Timeout, limit);
        schedule.OnPairs([WithB, WithC], TimeSpan.Zero, () => 0.5);
        return schedule;
    }
}
