using KvStore.Simulator.Machines;
using KvStore.Storage.Scheduling;

namespace KvStore.Simulator;

/// <summary>
/// Runs an engine's background work as steps of the node's process, so syncs, flushes and merges take virtual time and end with
/// the process. When the engine has to wait for a job, the job runs immediately, as does a delayed one that is due in that wait.
/// <para>Used by one engine.</para>
/// </summary>
internal sealed class SimulatedEngineScheduler(SimulatedProcess process) : IEngineScheduler
{
    private const int ShortestMicroseconds = 20;
    private const int LongestMicroseconds = 4_000;

    private readonly Queue<Action>[] _lanes = [.. Enum.GetValues<JobLane>().Select(_ => new Queue<Action>())];
    private readonly List<Delayed> _delayed = [];
    private bool _isDisposed;

    public TimeSpan Now => process.Monotonic;

    /// <summary>Queues a job. The jobs of a lane run in order, each after a random delay.</summary>
    public void Enqueue(JobLane lane, Action job)
    {
        _lanes[(int)lane].Enqueue(job);
        var time = TimeSpan.FromMicroseconds(ShortestMicroseconds + process.Random.Next(LongestMicroseconds));
        process.After(lane == JobLane.Commit ? time + process.Machine.SyncDelay : time, () => RunOne(lane));
    }

    public IDisposable After(TimeSpan delay, JobLane lane, Action job)
    {
        var timer = new Delayed(job, Now + delay);
        _delayed.Add(timer);
        process.After(delay, () =>
        {
            _delayed.Remove(timer);
            if (timer.Job is { } due && !_isDisposed) Enqueue(lane, due);
        });
        return timer;
    }

    public void Wait(object gate, TimeSpan atMost)
    {
        foreach (var lane in Enum.GetValues<JobLane>())
            if (RunOne(lane)) return;
        var timer = _delayed.Find(one => one.Job is not null && one.DueAt <= Now + atMost)
            ?? throw new InvalidOperationException(
                "The engine waits for work that nobody has to do: a simulated process would hang here.");
        var job = timer.Job!;
        timer.Dispose();
        job();
    }

    public void Wake(object gate)
    {
        // Does not sleep: a caller that waits has already run the pending work itself.
    }

    public void Sleep(TimeSpan time)
    {
        // The simulation's only thread must not block; virtual time advances between steps.
    }

    public void Dispose()
    {
        _isDisposed = true;
        foreach (var lane in _lanes) lane.Clear();
    }

    private bool RunOne(JobLane lane)
    {
        if (!_lanes[(int)lane].TryDequeue(out var job)) return false;
        job();
        return true;
    }

    private sealed class Delayed(Action job, TimeSpan dueAt) : IDisposable
    {
        public TimeSpan DueAt => dueAt;

        public Action? Job { get; private set; } = job;

        public void Dispose() => Job = null;
    }
}
