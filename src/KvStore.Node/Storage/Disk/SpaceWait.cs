using Akka.Actor;
using Akka.Event;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Waits for disk space where the engine's reserve is not enough, and tells the operator. A node that exited instead would only
/// be started again on the same disk. Thread-safe.
/// </summary>
internal sealed class SpaceWait(ActorSystem system, string directory)
{
    public static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);

    /// <summary>An attempt to open the data replays the commit log, so it is not repeated every second for long.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan WarnEvery = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private TimeSpan? _warnedAt;

    /// <summary>Runs a step of the node's start until it has found space. Completes synchronously if it does at once.</summary>
    /// <param name="purpose">See <see cref="Warn"/>.</param>
    /// <param name="step">It must be safe to repeat after it has failed.</param>
    /// <exception cref="NodeStoppedException">The actor system has terminated.</exception>
    public async Task Retry(string purpose, Action step)
    {
        for (var pause = ShortestPause; !Try(purpose, step); pause = 2 * pause < LongestPause ? 2 * pause : LongestPause)
        {
            var elapsed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            system.Scheduler.Advanced.ScheduleOnce(pause, elapsed.SetResult);
            await Task.WhenAny(elapsed.Task, system.WhenTerminated);
            if (system.WhenTerminated.IsCompleted)
                throw new NodeStoppedException(
                    "The actor system terminated while this node waited for disk space. Its data was not harmed.");
        }
    }

    /// <summary>Runs a step once. If it lacks space, warns and returns false.</summary>
    public bool Try(string purpose, Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (StorageException failure) when (IsLackOfSpace(failure))
        {
            Warn(purpose);
            return false;
        }
    }

    /// <summary>Logs the wait, at most once a minute.</summary>
    /// <param name="purpose">What the space is needed for, such as "open its data".</param>
    public void Warn(string purpose)
    {
        var now = system.Scheduler.MonotonicClock;
        lock (_gate)
        {
            if (now - _warnedAt < WarnEvery) return;
            _warnedAt = now;
        }
        Logging.GetLogger(system, typeof(SpaceWait)).Warning(
            "This node waits for disk space to {Purpose}. Free space on the disk of {Directory}, but delete none of the node's "
            + "files. The node then continues by itself", purpose, directory);
    }

    private static bool IsLackOfSpace(StorageException failure) =>
        failure is DiskFullException or WriteRefusedException { Result.Status: WriteStatus.DiskFull };
}
