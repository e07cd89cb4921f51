using Akka.Actor;
using Akka.Event;
using KvStore.Client.Connection;
using KvStore.Core.Health;

namespace KvStore.Node;

/// <summary>
/// Names the step of a start that takes long, in the log and to the clients and health checks of its actor system. A start has no
/// time limit: a node that gave up would only be started again on the same machine. Owned by the start; thread-safe.
/// </summary>
internal sealed class StartProgress : IDisposable
{
    private readonly ILoggingAdapter _log;
    private readonly InProcessNode _local;
    private readonly Action<string>? _announce;
    private readonly ICancelable _timer;
    private volatile Func<string> _step = () => StartSteps.Data;
    private volatile string? _logged;

    /// <param name="system">The node's actor system.</param>
    /// <param name="startup">The options of the start.</param>
    public StartProgress(ActorSystem system, NodeStartup startup)
    {
        var interval = startup.ProgressInterval;
        _announce = startup.Announce;
        _log = Logging.GetLogger(system, typeof(KvNode));
        _local = InProcessNode.Of(system);
        _local.StartStep = () => _step();
        _timer = system.Scheduler.Advanced.ScheduleRepeatedlyCancelable(interval, interval, LogStep);
    }

    public void Enter(string step) => _step = () => step;

    /// <summary>From now on the node's actors do the work, and its state shows how far they are.</summary>
    public void Follow(NodeContext node) => _step = () => StepOf(node);

    public void Dispose()
    {
        _timer.Cancel();
        _local.StartStep = null;
    }

    private static string StepOf(NodeContext node)
    {
        if (node.Ring.Value is { } ring) return ring.Contains(node.Self.Id) ? StartSteps.Partitions : StartSteps.Admission;
        return node.Disk.Data.Identity.Cluster.IsNone ? StartSteps.Admission : StartSteps.Ring;
    }

    private void LogStep()
    {
        var step = _step();
        if (step == _logged) return;
        _logged = step;
        if (_log.IsInfoEnabled) _log.Info(StartSteps.StillStarting + "{Step}", step);
        else _announce?.Invoke(StartSteps.StillStarting + step);
    }
}
