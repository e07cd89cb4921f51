using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Runtime;

/// <summary>The clocks and timers of one process, for code outside actors. Every timer that fires is a step.</summary>
internal sealed class SimulatedTime(SimulatedProcess process) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => process.Monotonic.Ticks;

    public override DateTimeOffset GetUtcNow() => process.UtcNow;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new StepTimer(process, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class StepTimer(SimulatedProcess process, Action fire) : ITimer
    {
        private int _changes;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (_isDisposed) return false;
            var change = ++_changes;
            if (dueTime != Timeout.InfiniteTimeSpan) process.After(dueTime, OnDue, () => _isDisposed || change != _changes);
            return true;

            void OnDue()
            {
                if (period > TimeSpan.Zero) Change(period, period);
                fire();
            }
        }

        public void Dispose() => _isDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
