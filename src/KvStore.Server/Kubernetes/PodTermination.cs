using Akka.Event;
using KvStore.Core.Termination;
using KvStore.Node;

namespace KvStore.Server.Kubernetes;

/// <summary>
/// Delays the stop of a node in a StatefulSet for as long as the <see cref="TerminationPolicy"/> says. It runs in the node and
/// not in a <c>preStop</c> hook, because a hook would need an account's password and memory of its own. Not thread-safe.
/// </summary>
/// <param name="api">The Kubernetes API.</param>
/// <param name="node">The node.</param>
/// <param name="stop">The signals of the process.</param>
internal sealed class PodTermination(KubernetesApi api, KvNode node, StopRequest stop)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AdviceInterval = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Logging.GetLogger(node.Disk.ActorSystem, typeof(PodTermination));
    private readonly TerminationWatch _watch = new();
    private string? _lastMessage;

    private TimeSpan Now => node.Disk.ActorSystem.Scheduler.MonotonicClock;

    /// <summary>Completes when a stop has been requested and the node is to stop, or has left and stopped by itself.</summary>
    public async Task Run()
    {
        await CheckSetup();
        while (!stop.Made.IsCompleted)
        {
            await Task.WhenAny(LookForScaledAwayMembers(), stop.Made);
            await stop.Made.WaitAsync(AdviceInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await WaitUntilStop();
    }

    /// <summary>Warns at the start about what an operator would otherwise learn only when pods are deleted.</summary>
    private async Task CheckSetup()
    {
        var rack = node.Settings.Cluster.Rack;
        if (node.Ring.Member(node.Settings.Id) is { } member && member.Rack != rack && api.Settings.ZoneLabel.Length > 0)
            _log.Warning(
                "This pod runs in the zone '{Zone}', but its node has joined with the rack '{Rack}', which cannot change. "
                + "To place its copies by that zone, delete its volume and its pod, one node at a time",
                rack, member.Rack);
        try
        {
            await api.ReadStatefulSet();
        }
        catch (KubernetesException failure)
        {
            _log.Warning(
                "This node cannot read its StatefulSet: {Cause}. Until it can, it does not hand over its data when you scale "
                + "down, and each restart waits for minutes. Check its service account and the network policies",
                failure.Message);
        }
    }

    /// <summary>Reads the StatefulSet only while a member is missing, so a healthy cluster makes no requests.</summary>
    private async Task LookForScaledAwayMembers()
    {
        StatefulSetState? set;
        try
        {
            set = node.Termination.MissesMember ? await api.ReadStatefulSet() : null;
        }
        catch (KubernetesException)
        {
            set = null; // the general advice applies
        }
        node.Termination.OnStatefulSet(api.Settings.StatefulSet, set);
    }

    private async Task WaitUntilStop()
    {
        while (!node.Stopped.IsCompleted)
        {
            var step = await Decide();
            if (step is TerminationStep.Stop { IsForced: var isForced })
            {
                var level = isForced ? LogLevel.WarningLevel : LogLevel.InfoLevel;
                LogOnce(level, $"This node stops and remains a member, because {step.Why}");
                return;
            }
            if (step is TerminationStep.Leave) await Leave(step.Why);
            else LogOnce(LogLevel.InfoLevel, $"This node keeps running for now, because {step.Why}");
            await ((Task)node.Stopped).WaitAsync(Interval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<TerminationStep> Decide()
    {
        if (stop.IsInterrupt) return new TerminationStep.Stop("it has received SIGINT", IsForced: true);
        try
        {
            var set = await api.ReadStatefulSet();
            return _watch.OnRead(Policy(), set, Now);
        }
        catch (KubernetesException failure)
        {
            var isNews = !_watch.IsFailing && failure.Failure != ApiFailure.NotFound;
            if (isNews) _log.Warning("This node cannot read its StatefulSet: {Cause}", failure.Message);
            return _watch.OnFailure(Policy(), failure.Failure, Now);
        }
    }

    private TerminationPolicy Policy() => node.Termination.PolicyFor(api.Settings.StatefulSet, api.Settings.Ordinal);

    private async Task Leave(string why)
    {
        if (await node.Termination.Leave() is { } refusal)
            LogOnce(
                LogLevel.WarningLevel,
                $"This node keeps running, although {why}. It tries again, or you can scale back up. {refusal}");
        else LogOnce(LogLevel.InfoLevel, $"This node leaves the cluster, because {why}");
    }

    private void LogOnce(LogLevel level, string message)
    {
        if (message == _lastMessage) return;
        _lastMessage = message;
        _log.Log(level, cause: null, "{Message}", message);
    }
}
