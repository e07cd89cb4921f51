using System.Diagnostics;

namespace KvStore.Storage.Scheduling;

/// <summary>
/// A scheduler with real threads: one for syncs, one for flushes, and several for compactions. Owned by one store. Disposing it
/// waits for running jobs and drops the others.
/// </summary>
internal sealed class ThreadedScheduler : IEngineScheduler
{
    private readonly Lane[] _lanes = [.. Enum.GetValues<JobLane>().Select(_ => new Lane())];
    private readonly List<Thread> _threads = [];

    public ThreadedScheduler(int compactionThreads)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(compactionThreads, 1);
        Start("kv-commit", JobLane.Commit);
        Start("kv-flush", JobLane.Flush);
        for (int i = 0; i < compactionThreads; i++)
            Start("kv-compaction", JobLane.Compaction);
    }

    public TimeSpan Now => Stopwatch.GetElapsedTime(0);

    public void Enqueue(JobLane lane, Action job) => _lanes[(int)lane].Add(job);

    public IDisposable After(TimeSpan delay, JobLane lane, Action job)
    {
        // With this constructor the timer is its own state and stays alive until it fires. Otherwise the garbage collector would
        // cancel an unreferenced timer.
        var timer = new Timer(_ => Enqueue(lane, job));
        timer.Change(delay, Timeout.InfiniteTimeSpan);
        return timer;
    }

    public void Wait(object gate, TimeSpan atMost) => Monitor.Wait(gate, atMost);

    public void Wake(object gate) => Monitor.PulseAll(gate);

    public void Sleep(TimeSpan time) => Thread.Sleep(time);

    public void Dispose()
    {
        foreach (Lane lane in _lanes)
            lane.Stop();
        foreach (Thread thread in _threads)
            thread.Join();
    }

    private void Start(string name, JobLane lane)
    {
        Lane jobs = _lanes[(int)lane];
        var thread = new Thread(() =>
        {
            while (jobs.Take() is { } job)
                job();
        })
        {
            Name = name,
            IsBackground = true,
        };
        _threads.Add(thread);
        thread.Start();
    }

    /// <summary>
    /// A queue of jobs whose threads sleep as soon as it is empty. The framework's blocking queue spins first, which after each
    /// sync costs about as much processor time as the sync itself.
    /// </summary>
    private sealed class Lane
    {
        private readonly Queue<Action> _jobs = new();
        private bool _isStopped;

        internal void Add(Action job)
        {
            lock (_jobs)
            {
                if (_isStopped)
                    return;
                _jobs.Enqueue(job);
                Monitor.Pulse(_jobs);
            }
        }

        /// <summary>Waits for a job. Returns null once the lane is stopped.</summary>
        internal Action? Take()
        {
            lock (_jobs)
            {
                while (!_isStopped && _jobs.Count == 0)
                    Monitor.Wait(_jobs);
                return _isStopped ? null : _jobs.Dequeue();
            }
        }

        internal void Stop()
        {
            lock (_jobs)
            {
                _isStopped = true;
                Monitor.PulseAll(_jobs);
            }
        }
    }
}
