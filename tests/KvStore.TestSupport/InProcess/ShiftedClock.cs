using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace KvStore.TestSupport.InProcess;

/// <summary>A scheduler with real timers, whose wall clock can be wrong, and whose monotonic clock can skip ahead.</summary>
public sealed class ShiftedClock(Config settings, ILoggingAdapter log) : SchedulerBase(settings, log), IDisposable
{
    private readonly HashedWheelTimerScheduler _real = new(settings, log);
    private readonly TimeSpan _error = TimeSpan.FromHours(settings.GetInt("test.clock-error-hours"));
    private long _skippedTicks;

    public override TimeSpan MonotonicClock => _real.MonotonicClock + Skipped;

    public override TimeSpan HighResMonotonicClock => _real.HighResMonotonicClock + Skipped;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow + _error;

    private IScheduler Real => _real;

    private TimeSpan Skipped => TimeSpan.FromTicks(Volatile.Read(ref _skippedTicks));

    /// <summary>Returns the settings of an actor system whose clock is ahead by these hours, which may be negative.</summary>
    public static string AheadBy(int hours) => $"""
        akka.scheduler.implementation = "{typeof(ShiftedClock).AssemblyQualifiedName}"
        test.clock-error-hours = {hours}
        """;

    /// <summary>Advances the monotonic clock. No timer fires earlier for it.</summary>
    public void Skip(TimeSpan time) => Interlocked.Add(ref _skippedTicks, time.Ticks);

    public void Dispose() => _real.Dispose();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Real.ScheduleTellOnce(delay, receiver, message, sender, cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Real.ScheduleTellRepeatedly(initialDelay, interval, receiver, message, sender, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Real.Advanced.ScheduleOnce(delay, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Real.Advanced.ScheduleOnce(delay, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Real.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Real.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);
}
