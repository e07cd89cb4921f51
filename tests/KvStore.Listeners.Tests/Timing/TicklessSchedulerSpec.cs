using Akka.Actor;
using KvStore.Server.Timing;

namespace KvStore.Listeners.Tests.Timing;

/// <summary>Tests the guarantees of Akka.NET's documentation and of its own scheduler.</summary>
public sealed class TicklessSchedulerSpec() : ActorSpec(TicklessScheduler.Settings)
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    private TicklessScheduler Scheduler => Assert.IsType<TicklessScheduler>(Sys.Scheduler);

    [Fact]
    public void Items_run_in_due_order_and_never_early()
    {
        var began = Sys.Scheduler.MonotonicClock;
        // No pause between these calls changes the order in which the items are due.
        Sys.Scheduler.ScheduleTellOnce(Long, TestActor, "last", ActorRefs.NoSender);
        Tell(20, "first");
        Tell(300, "later");
        ExpectMsg("first");
        Assert.True(Sys.Scheduler.MonotonicClock - began >= TimeSpan.FromMilliseconds(20));
        ExpectMsg("later");
        Assert.True(Sys.Scheduler.MonotonicClock - began >= TimeSpan.FromMilliseconds(300));
    }

    [Fact]
    public void Items_due_at_the_same_time_run_in_the_order_of_scheduling()
    {
        using var asked = new ManualResetEventSlim();
        Sys.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, asked.Wait);
        for (var i = 0; i < 100; i++) Tell(0, i);
        asked.Set();
        for (var i = 0; i < 100; i++) ExpectMsg(i);
    }

    [Fact]
    public void A_repeating_item_runs_until_it_is_cancelled()
    {
        var off = new Cancelable(Sys.Scheduler);
        var times = 0;
        Sys.Scheduler.Advanced.ScheduleRepeatedly(Soon, Soon, () =>
        {
            if (++times == 3) off.Cancel();
            TestActor.Tell(times);
        }, off);
        for (var i = 1; i <= 3; i++) ExpectMsg(i);
        // A fourth message would have arrived before this one, which is scheduled for later.
        Tell(50, "after");
        ExpectMsg("after");
    }

    [Fact]
    public void An_item_cancelled_in_time_does_not_run()
    {
        // The scheduler is held until the item is cancelled, however long that takes.
        using var cancelled = new ManualResetEventSlim();
        Sys.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, cancelled.Wait);
        Sys.Scheduler.ScheduleTellOnceCancelable(TimeSpan.FromMilliseconds(50), TestActor, "cancelled", ActorRefs.NoSender)
            .Cancel();
        cancelled.Set();
        Tell(100, "after");
        ExpectMsg("after");
    }

    [Fact]
    public void An_item_cancelled_long_before_it_is_due_is_released_early()
    {
        for (var i = 0; i < 100_000; i++)
            Sys.Scheduler.ScheduleTellOnceCancelable(Long, TestActor, "cancelled", ActorRefs.NoSender).Cancel();
        Assert.InRange(Scheduler.Count, 0, 10_000);
    }

    [Fact]
    public void A_failing_item_is_not_rerun_and_affects_no_other()
    {
        Sys.Scheduler.Advanced.ScheduleRepeatedly(Soon, Soon, () =>
        {
            TestActor.Tell("failing");
            throw new InvalidOperationException("the test's");
        });
        ExpectMsg("failing");
        Tell(50, "after");
        ExpectMsg("after");
    }

    [Fact]
    public async Task At_shutdown_pending_items_run_once_and_new_ones_are_refused()
    {
        var once = 0;
        var repeated = 0;
        var cancelled = 0;
        var off = new Cancelable(Sys.Scheduler);
        Sys.Scheduler.Advanced.ScheduleOnce(Long, () => once++);
        Sys.Scheduler.Advanced.ScheduleRepeatedly(Long, Long, () => repeated++);
        Sys.Scheduler.Advanced.ScheduleOnce(Long, () => cancelled++, off);
        Sys.Scheduler.Advanced.ScheduleOnce(Long, () => Tell(1, "and then"));
        off.Cancel();

        await Sys.Terminate();

        Assert.Equal((1, 1, 0), (once, repeated, cancelled));
        Assert.Throws<SchedulerException>(() => Tell(1, "late"));
    }

    private void Tell(int milliseconds, object message) =>
        Sys.Scheduler.ScheduleTellOnce(TimeSpan.FromMilliseconds(milliseconds), TestActor, message, ActorRefs.NoSender);
}
