using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace KvStore.TestSupport.InProcess;

/// <summary>The scheduler of a machine whose wall clock is wrong. Its monotonic clock and its timers are right.</summary>
public sealed class WrongWallClock(Config settings, ILoggingAdapter log) : SchedulerBase(settings, log), IDisposable
{
    private readonly HashedWheelTimerScheduler _real = new(settings, log);
    private readonly TimeSpan _error = TimeSpan.FromHours(settings.GetInt("test.clock-error-hours"));

    public override TimeSpan MonotonicClock => _real.MonotonicClock;

    public override TimeSpan HighResMonotonicClock => _real.HighResMonotonicClock;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow + _error;

    private IScheduler Real => _real;

    /// <summary>Returns the settings of an actor system whose clock is ahead by these hours, which may be negative.</summary>
    public static string AheadBy(int hours) => $"""
        akka.scheduler.implementation = "{typeof(WrongWallClock).AssemblyQualifiedName}"
        test.clock-error-hours = {hours}
        """;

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
