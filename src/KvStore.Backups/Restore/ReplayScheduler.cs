using KvStore.Storage;
using KvStore.Storage.Scheduling;

namespace KvStore.Backups.Restore;

/// <summary>
/// Runs a scratch store's jobs on the replay's thread. A node waits for free space, but a restore must fail. Not thread-safe.
/// </summary>
internal sealed class ReplayScheduler(ManualScheduler jobs, string directory) : IEngineScheduler
{
    /// <summary>Virtual time passes only while the engine has nothing to run, and waits to repeat a flush.</summary>
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(10);

    private TimeSpan _idle;

    public TimeSpan Now => jobs.Now;

    public static DiskFullException Full(string directory) => new("write", directory, errno: 28, "No space left on device");

    public void Wait(object gate, TimeSpan atMost)
    {
        var before = Now;
        jobs.Wait(gate, atMost);
        if ((_idle += Now - before) <= MaxIdleTime) return;
        _idle = TimeSpan.Zero;
        throw Full(directory);
    }

    public void Enqueue(JobLane lane, Action job) => jobs.Enqueue(lane, job);

    public IDisposable After(TimeSpan delay, JobLane lane, Action job) => jobs.After(delay, lane, job);

    public void Wake(object gate) => jobs.Wake(gate);

    public void Sleep(TimeSpan time) => jobs.Sleep(time);

    public void Dispose() => jobs.Dispose();
}
