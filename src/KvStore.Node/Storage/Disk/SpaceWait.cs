using Akka.Actor;
using Akka.Event;
using KvStore.Core.Health;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Tells the operator that the node waits for disk space, because the engine's reserve is not enough. A node that exited instead
/// would only be started again on the same disk. Thread-safe.
/// </summary>
internal sealed class SpaceWait(ActorSystem system, string directory)
{
    public static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WarnEvery = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private TimeSpan? _warnedAt;

    /// <summary>Receives the warning if the log level hides it.</summary>
    public Action<string>? Announce { get; init; }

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
        var log = Logging.GetLogger(system, typeof(SpaceWait));
        if (!log.IsWarningEnabled) Announce?.Invoke($"{StartSteps.WaitsForSpace} to {purpose}");
        log.Warning(
            StartSteps.WaitsForSpace + " to {Purpose}. Free space on the disk of {Directory}, but delete none of the node's "
            + "files. The node then continues by itself", purpose, directory);
    }

    private static bool IsLackOfSpace(StorageException failure) =>
        failure is DiskFullException or WriteRefusedException { Result.Status: WriteStatus.DiskFull };
}
