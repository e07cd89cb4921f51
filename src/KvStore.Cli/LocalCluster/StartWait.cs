using KvStore.Core.Health;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Decides how long kv waits for a node that it has started, and reports what the node does. Not thread-safe.
/// <para>Invariant: only a wait for an operator or for other nodes is limited. A slow machine takes as long as it needs.</para>
/// </summary>
/// <param name="log">The log of the start.</param>
/// <param name="report">Receives a clause about the node, whenever its step has changed.</param>
internal sealed class StartWait(StartLog log, Action<string> report)
{
    /// <summary>How long a node may wait for one thing that does not depend on it.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private const string Loading = "its process is loading";

    private static readonly TimeSpan ReadEvery = TimeSpan.FromSeconds(1);

    /// <summary>A node that has loaded names its first step sooner.</summary>
    private static readonly TimeSpan LoadsWithin = TimeSpan.FromSeconds(20);

    private readonly HashSet<string> _obstacles = [];
    private TimeSpan _blockedSince;
    private TimeSpan _readAt;
    private string? _step;
    private int _spaceWarnings;

    /// <summary>Returns whether kv should give up.</summary>
    /// <param name="waited">The time since the wait began.</param>
    /// <param name="reason">The answer of the node's readiness check; empty if its port is not open yet.</param>
    public bool IsOver(TimeSpan waited, string reason)
    {
        if (waited - _readAt >= ReadEvery) ReadLog(waited, isPortOpen: reason.Length > 0);
        var obstacle = ObstacleOf(reason);
        // A new obstacle shows progress.
        var isNew = obstacle is not null && _obstacles.Add(obstacle);
        if (obstacle is null || isNew) _blockedSince = waited;
        var staysFull = reason.Length == 0 && _spaceWarnings > 1;
        return staysFull || waited - _blockedSince >= Limit;
    }

    private string? ObstacleOf(string reason) => reason switch
    {
        StartupCheck.Connecting => null,
        "" => _step is StartSteps.Admission or StartSteps.Discovery ? _step : null,
        _ => reason,
    };

    private void ReadLog(TimeSpan waited, bool isPortOpen)
    {
        _readAt = waited;
        var isLate = !isPortOpen && waited >= LoadsWithin;
        var step = log.LastStep() ?? (isLate ? Loading : null);
        if (step is not null && step != _step) report($"is still starting: {step}");
        _step = step;
        var spaceWarnings = log.CountSpaceWarnings();
        if (spaceWarnings > _spaceWarnings) report("waits for disk space");
        _spaceWarnings = spaceWarnings;
    }
}
