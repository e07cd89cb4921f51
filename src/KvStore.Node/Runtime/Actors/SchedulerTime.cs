using Akka.Actor;

namespace KvStore.Node.Actors;

/// <summary>An actor system's clocks and timers, for code that takes a <see cref="TimeProvider"/>. Thread-safe.</summary>
internal sealed class SchedulerTime(IScheduler scheduler) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => scheduler.MonotonicClock.Ticks;

    public override DateTimeOffset GetUtcNow() => scheduler.Now;

    /// <summary>The timer starts at once, and cannot be changed.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var scheduled = period > TimeSpan.Zero
            ? scheduler.Advanced.ScheduleRepeatedlyCancelable(dueTime, period, Fire)
            : scheduler.Advanced.ScheduleOnceCancelable(dueTime, Fire);
        return new ScheduledTimer(scheduled);

        void Fire() => callback(state);
    }

    private sealed class ScheduledTimer(ICancelable scheduled) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => false;

        public void Dispose() => scheduled.Cancel();

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
