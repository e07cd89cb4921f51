using Akka.Actor;

namespace KvStore.Node.Disk;

/// <summary>
/// Measures the delay of disk operations that finish in the order in which they begin. Any thread can read the delay while an
/// operation hangs. Thread-safe.
/// </summary>
internal sealed class OperationTimer(ITimeProvider clock)
{
    private readonly Lock _gate = new();
    private readonly Queue<TimeSpan> _running = new();
    private TimeSpan _lastDuration;
    private TimeSpan _recentDuration;
    private TimeSpan _lastEnd;
    private TimeSpan _fadedAt;

    /// <summary>
    /// The age of the oldest unfinished operation. If that follows a slow operation closely, the duration of the slow one counts
    /// instead, so that a series of slow operations shows a steady delay.
    /// </summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_gate)
            {
                var now = clock.MonotonicClock;
                var age = _running.TryPeek(out var oldest) ? now - oldest : TimeSpan.Zero;
                return age < _lastDuration && now - _lastEnd < _lastDuration && _running.Count > 0 ? _lastDuration : age;
            }
        }
    }

    /// <summary>The longest recent duration. It loses a tenth with each later group of operations.</summary>
    public TimeSpan RecentDuration
    {
        get
        {
            lock (_gate) return _recentDuration;
        }
    }

    public void Begin()
    {
        lock (_gate) _running.Enqueue(clock.MonotonicClock);
    }

    public void End()
    {
        lock (_gate)
        {
            _lastEnd = clock.MonotonicClock;
            var began = _running.Dequeue();
            _lastDuration = _lastEnd - began;

            // One sync ends many writes. If each of them counted, a slow disk would seem fast after every sync, and the nodes
            // would take each other's equally slow disks for faulty ones.
            if (began >= _fadedAt)
            {
                _recentDuration *= 0.9;
                _fadedAt = _lastEnd;
            }
            if (_lastDuration > _recentDuration) _recentDuration = _lastDuration;
        }
    }
}
