using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>The one timer for the deadlines and retries of all calls. Owned by the client's actor; not thread-safe.</summary>
internal sealed class WakeTimer(ITimerScheduler timers, IScheduler clock)
{
    private TimeSpan _wakeAt = TimeSpan.MaxValue;

    public TimeSpan Now => clock.MonotonicClock;

    /// <summary>Each user must then ask again for its next time.</summary>
    public void OnFired() => _wakeAt = TimeSpan.MaxValue;

    public void WakeBy(TimeSpan at)
    {
        if (at >= _wakeAt) return;
        _wakeAt = at;
        var wait = at - Now;
        timers.StartSingleTimer(Wake.Instance, Wake.Instance, wait > TimeSpan.Zero ? wait : TimeSpan.FromTicks(1));
    }

    public sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }
}
