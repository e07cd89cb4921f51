namespace KvStore.Core.Overload;

/// <summary>
/// Measures the time that a node spends evaluating costly commands, such as scripts. Their cost is unknown until they run, so no
/// limit on their number keeps their delay short. Thread-safe.
/// <para>Invariant: an evaluation that may yield begins only behind a bounded amount of work, and beside few long ones.</para>
/// </summary>
/// <param name="threads">The number of evaluations that should run at the same time.</param>
internal sealed class CommandMeter(int threads)
{
    /// <summary>The interval at which waiting commands are released. An evaluation that lasts longer is long.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    /// <summary>The work for each thread behind which a command yields.</summary>
    public static readonly TimeSpan MaxAhead = TimeSpan.FromMilliseconds(100);

    private const int MaxRelease = 256, Smoothing = 8;

    private readonly Lock _lock = new();
    private readonly List<TimeSpan> _running = [];
    private TimeSpan _ended, _mean;

    /// <summary>Returns the total time of all evaluations, including those that are running.</summary>
    public TimeSpan Spent(TimeSpan now)
    {
        lock (_lock)
        {
            var spent = _ended;
            foreach (var began in _running) spent += now - began;
            return spent;
        }
    }

    /// <summary>Begins an evaluation, or returns false if the command must yield.</summary>
    /// <param name="spentAtStart">The value of <see cref="Spent"/> when the command started; null if it never yields.</param>
    /// <param name="now">The monotonic clock.</param>
    public bool TryBegin(TimeSpan? spentAtStart, TimeSpan now)
    {
        lock (_lock)
        {
            // After long ones, a new one is presumed to be long too.
            var longOnes = 0;
            foreach (var began in _running) longOnes += now - began > Tick || _mean > Tick / 2 ? 1 : 0;
            if (spentAtStart is { } before && (longOnes > threads || Spent(now) - before > threads * MaxAhead)) return false;
            _running.Add(now);
            return true;
        }
    }

    public void End(TimeSpan began, TimeSpan now)
    {
        lock (_lock)
        {
            _running.Remove(began);
            _ended += now - began;
            _mean += (now - began - _mean) / Smoothing;
        }
    }

    /// <summary>Returns how many commands make a tick's work for one thread. It is zero only if no thread is free.</summary>
    public int Room()
    {
        lock (_lock) return (int)Math.Clamp(Tick.Ticks / Math.Max(1, _mean.Ticks), _running.Count < threads ? 1 : 0, MaxRelease);
    }
}
