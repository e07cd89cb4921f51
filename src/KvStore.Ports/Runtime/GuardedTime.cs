using KvStore.Node.Actors;

namespace KvStore.Ports.Runtime;

/// <summary>The machine's clocks, with timers that report the exceptions of their callbacks. Thread-safe.</summary>
internal sealed class GuardedTime(PortFailures failures) : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(argument => Run(callback, argument), state, dueTime, period);

    private void Run(TimerCallback callback, object? state)
    {
        try
        {
            callback(state);
        }
        catch (Exception failure)
        {
            failures.Report(PortFailures.Shared, failure);
        }
    }
}
