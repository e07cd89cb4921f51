using KvStore.Core.Deletes;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Deletes;

public sealed class ReapScheduleSpec
{
    private static readonly PartitionId One = new(1);
    private static readonly PartitionId Two = new(2);
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Now = TimeSpan.FromMinutes(10);

    [Fact]
    public void Rounds_in_flight_are_limited_and_no_partition_has_two()
    {
        var schedule = Started(limit: 1);
        Assert.Equal(One, schedule.TakeDue(Now));
        Assert.Null(schedule.TakeDue(Now));
        schedule.OnEnded(One, Now, 0.5);
        Assert.Equal(Two, schedule.TakeDue(Now));

        schedule = Started(limit: 3);
        Assert.Equal((One, Two, (PartitionId?)null), (schedule.TakeDue(Now), schedule.TakeDue(Now), schedule.TakeDue(Now)));
    }

    [Fact]
    public void A_partition_is_due_an_interval_after_its_last_round_or_when_expedited()
    {
        var schedule = Started(limit: 2);
        schedule.TakeDue(Now);
        schedule.TakeDue(Now);
        schedule.OnEnded(One, Now, 0.5);
        schedule.OnEnded(Two, Now, 0.5);
        Assert.Null(schedule.TakeDue(Now + Interval - TimeSpan.FromSeconds(1)));
        schedule.Expedite(Two, Now);
        Assert.Equal(Two, schedule.TakeDue(Now));
        Assert.Equal(One, schedule.TakeDue(Now + Interval));
    }

    [Fact]
    public void An_unfinished_round_times_out_and_frees_its_slot()
    {
        var schedule = Started(limit: 1);
        Assert.Equal(One, schedule.TakeDue(Now));
        Assert.Null(schedule.TakeDue(Now + Timeout - TimeSpan.FromSeconds(1)));
        Assert.Equal(Two, schedule.TakeDue(Now + Timeout));
        schedule.OnEnded(Two, Now + Timeout, 0.5);
        Assert.Equal(One, schedule.TakeDue(Now + Interval));
    }

    [Fact]
    public void A_released_partition_starts_no_round_and_its_running_round_still_ends()
    {
        var schedule = Started(limit: 1);
        Assert.Equal(One, schedule.TakeDue(Now));
        schedule.OnPartitions([Two], Now, () => 0.5);
        schedule.OnEnded(One, Now, 0.5);
        schedule.Expedite(One, Now);
        Assert.Equal(Two, schedule.TakeDue(Now));
    }

    private static ReapSchedule Started(int limit)
    {
        var schedule = new ReapSchedule(Interval, Timeout, limit);
        schedule.OnPartitions([Two, One], TimeSpan.Zero, () => 0.5);
        return schedule;
    }
}
