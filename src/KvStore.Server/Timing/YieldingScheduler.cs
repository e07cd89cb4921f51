using KvStore.Storage.Scheduling;

namespace KvStore.Server.Timing;

/// <summary>
/// The engine's scheduler, with a <see cref="BackgroundPriority"/> for compactions. Syncs and flushes keep their priority,
/// because writes wait for them. Owned by one store. Thread-safe.
/// </summary>
internal sealed class YieldingScheduler(int compactionThreads) : IEngineScheduler
{
    private readonly ThreadedScheduler _threads = new(compactionThreads);

    public TimeSpan Now => _threads.Now;

    public void Enqueue(JobLane lane, Action job) => _threads.Enqueue(lane, WithPriority(lane, job));

    public IDisposable After(TimeSpan delay, JobLane lane, Action job) => _threads.After(delay, lane, WithPriority(lane, job));

    public void Wait(object gate, TimeSpan atMost) => _threads.Wait(gate, atMost);

    public void Wake(object gate) => _threads.Wake(gate);

    public void Sleep(TimeSpan time) => _threads.Sleep(time);

    public void Dispose() => _threads.Dispose();

    private static Action WithPriority(JobLane lane, Action job) => lane == JobLane.Compaction ? Lowered(job) : job;

    /// <summary>Each lane has its own threads, so no job of another lane follows on a lowered one.</summary>
    private static Action Lowered(Action job) => () =>
    {
        BackgroundPriority.Lower(BackgroundPriority.OfCompaction);
        job();
    };
}
