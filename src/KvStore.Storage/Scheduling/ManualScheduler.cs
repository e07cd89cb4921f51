namespace KvStore.Storage.Scheduling;

/// <summary>
/// A scheduler without threads. Jobs run when <see cref="RunOne"/> is called, or inside <see cref="Wait"/> when the engine waits
/// for one. Time advances only through <see cref="Sleep"/>, <see cref="Advance"/> and waits with nothing to run. The same calls
/// give the same order, so a store with this scheduler and an in-memory file system is deterministic. One thread runs the jobs;
/// others may enqueue jobs concurrently.
/// </summary>
internal sealed class ManualScheduler : IEngineScheduler
{
    private readonly Queue<Action>[] _lanes = [.. Enum.GetValues<JobLane>().Select(_ => new Queue<Action>())];
    private readonly PriorityQueue<Delayed, (TimeSpan Due, long Order)> _timers = new();
    private long _order;

    public TimeSpan Now { get; private set; }

    /// <summary>Jobs that could run now.</summary>
    public int Pending
    {
        get
        {
            lock (_lanes)
                return _lanes.Sum(lane => lane.Count);
        }
    }

    public void Enqueue(JobLane lane, Action job)
    {
        lock (_lanes)
            _lanes[(int)lane].Enqueue(job);
    }

    public IDisposable After(TimeSpan delay, JobLane lane, Action job)
    {
        var delayed = new Delayed(lane, job);
        lock (_lanes)
            _timers.Enqueue(delayed, (Now + delay, _order++));
        return delayed;
    }

    /// <summary>Runs the next job: commits first, then flushes.</summary>
    /// <returns>False when there was none.</returns>
    public bool RunOne()
    {
        if (Next() is not { } job)
            return false;
        job();
        return true;
    }

    public void RunAll()
    {
        while (RunOne())
        {
        }
    }

    /// <summary>Advances time, and enqueues the jobs of expired timers in order.</summary>
    public void Advance(TimeSpan time)
    {
        lock (_lanes)
        {
            TimeSpan end = Now + time;
            while (_timers.TryPeek(out Delayed? next, out (TimeSpan Due, long Order) at) && at.Due <= end)
            {
                _timers.Dequeue();
                Now = at.Due;
                if (next.Job is { } job)
                    Enqueue(next.Lane, job);
            }

            Now = end;
        }
    }

    public void Wait(object gate, TimeSpan atMost)
    {
        if (RunOne())
            return;
        lock (_lanes)
        {
            if (atMost != Timeout.InfiniteTimeSpan)
                Advance(atMost);
            else if (_timers.TryPeek(out _, out (TimeSpan Due, long Order) next))
                Advance(next.Due > Now ? next.Due - Now : TimeSpan.Zero);
            else
                throw new InvalidOperationException(
                    "The engine is waiting for a job, but none is scheduled, so it would wait forever.");
        }
    }

    public void Wake(object gate)
    {
    }

    public void Sleep(TimeSpan time) => Advance(time);

    public void Dispose()
    {
        lock (_lanes)
        {
            foreach (Queue<Action> lane in _lanes)
                lane.Clear();
            _timers.Clear();
        }
    }

    private Action? Next()
    {
        lock (_lanes)
        {
            foreach (Queue<Action> lane in _lanes)
            {
                if (lane.TryDequeue(out Action? job))
                    return job;
            }

            return null;
        }
    }

    private sealed class Delayed(JobLane lane, Action job) : IDisposable
    {
        public JobLane Lane => lane;

        public Action? Job { get; private set; } = job;

        public void Dispose() => Job = null;
    }
}
