using KvStore.Transport.Delays;

namespace KvStore.Transport.Tests.Delays;

/// <summary>A clock that only the test advances. Thread-safe.</summary>
internal sealed class ManualClock : IDelayClock
{
    private readonly List<(TimeSpan Due, TaskCompletionSource Timer)> _timers = [];

    public TimeSpan Now { get; private set; }

    public Task Until(TimeSpan due)
    {
        lock (_timers)
        {
            if (due <= Now) return Task.CompletedTask;
            _timers.Add((due, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
            return _timers[^1].Timer.Task;
        }
    }

    public void Advance(int milliseconds)
    {
        lock (_timers)
        {
            Now += TimeSpan.FromMilliseconds(milliseconds);
            _timers.RemoveAll(one => one.Due <= Now && one.Timer.TrySetResult());
        }
    }
}
