using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Runtime;

/// <summary>
/// akka.scheduler.implementation: the virtual time of one process, by its machine's clock. Every timer that fires is a step.
/// </summary>
internal sealed class SimulatedScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
{
    public override TimeSpan MonotonicClock => Process.Monotonic;

    public override TimeSpan HighResMonotonicClock => Process.Monotonic;

    internal SimulatedProcess Process { get; } = SimulatedProcess.Starting(config.GetInt(RuntimeSettings.Process));

    protected override DateTimeOffset TimeNow => Process.UtcNow;

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Once(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Repeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Once(delay, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Once(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Repeatedly(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Repeatedly(initialDelay, interval, action.Run, cancelable);

    private void Once(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Process.After(delay, action, IsCancelled(cancelable));

    private void Repeatedly(TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable) => Once(delay, () =>
    {
        action();
        if (cancelable?.IsCancellationRequested != true) Repeatedly(interval, interval, action, cancelable);
    }, cancelable);

    private static Func<bool>? IsCancelled(ICancelable? cancelable) =>
        cancelable is null ? null : () => cancelable.IsCancellationRequested;
}
