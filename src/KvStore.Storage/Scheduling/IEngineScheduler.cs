namespace KvStore.Storage.Scheduling;

/// <summary>The kinds of background work. Each has its own queue, so that one kind never waits behind another.</summary>
internal enum JobLane
{
    /// <summary>Log syncs and their callbacks. A writer waits for each.</summary>
    Commit,

    /// <summary>Memtable flushes and new log segments. Writers soon block if these are late.</summary>
    Flush,

    /// <summary>Table merges, which may take long.</summary>
    Compaction,
}

/// <summary>
/// The engine's only source of threads, timers, time and waiting. <see cref="ThreadedScheduler"/> is the real one;
/// <see cref="ManualScheduler"/> runs everything on the calling thread, in an order that depends on nothing but the calls.
/// </summary>
internal interface IEngineScheduler : IDisposable
{
    /// <summary>Monotonic time since some start.</summary>
    TimeSpan Now { get; }

    /// <summary>Schedules a job to run later, never inside this call. A job must not throw.</summary>
    void Enqueue(JobLane lane, Action job);

    /// <summary>Schedules a job to run after a delay.</summary>
    /// <returns>A handle whose disposal cancels the job if it has not started.</returns>
    IDisposable After(TimeSpan delay, JobLane lane, Action job);

    /// <summary>
    /// Waits on a gate that the caller has locked, until <see cref="Wake"/> or the timeout. Spurious wakeups are allowed, so the
    /// caller must recheck its condition.
    /// </summary>
    void Wait(object gate, TimeSpan atMost);

    /// <summary>Wakes all threads that wait on a gate that the caller has locked.</summary>
    void Wake(object gate);

    /// <summary>Blocks the thread, or advances the simulated clock.</summary>
    void Sleep(TimeSpan time);
}
