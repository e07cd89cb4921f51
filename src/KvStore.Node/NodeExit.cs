using Akka.Actor;
using Akka.Event;
using KvStore.Core.Links;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Storage;
using static KvStore.Node.NodeSupervisorActor;

namespace KvStore.Node;

/// <summary>
/// Stops a node that must not continue, and tells the operator why. It terminates the actor system only if the node is
/// standalone, or must restart under a new id. Owned by the <see cref="NodeSupervisorActor"/>; not thread-safe.
/// </summary>
internal sealed class NodeExit(
    NodeContext node, NodeRetirement retirement, IActorContext supervisor, ITimerScheduler timers, ILoggingAdapter log)
{
    private bool _isRejected;

    /// <summary>The first reason for which the node has stopped itself, if any.</summary>
    public string? Reason { get; private set; }

    public void StopAfter(Exception failure)
    {
        node.Disk.IsBroken = true;
        StopNodeBecause(Explain(failure), cause: failure);

        static string Explain(Exception failure)
        {
            if (failure.GetBaseException() is OutOfMemoryException)
                return "This node has run out of memory, and stops. Unacknowledged writes may be lost. "
                    + "Give it more memory, raise kv-store.limits.memory-bytes if that is set, and start it again.";

            // A store that a bug has stopped refuses writes as it does after a failed sync.
            var isDiskFailure = KvSupervision.IsLostDisk(failure) && !KvSupervision.IsViolation(failure.GetBaseException());
            return isDiskFailure
                ? "The disk has failed a write. This node stops. Unacknowledged writes may be lost. "
                    + "Check the disk, then start the node again."
                : "A bug in KvStore: this node stops before it does harm. Start it again, and report the text above.";
        }
    }

    public void OnOutgrown(CurrentRing.Outgrown outgrown)
    {
        var isHeld = node.Settings.Cluster.MaxLevel <= outgrown.Highest && outgrown.Ring.Level <= ClusterVersion.Highest;
        RefuseRing(isHeld ? outgrown.MessageWhenHeld : outgrown.Message);
    }

    public void RefuseRing(string reason)
    {
        if (node.WhyStopped is not null) return;
        node.WhyStopped = reason;
        StopNodeBecause(reason);
    }

    public void OnExcluded(Ring ring)
    {
        var restarts = retirement.Retire(ring);
        node.RejoinsAt = retirement.RejoinsAt;
        if (restarts) Restart($"This node was removed from the ring, {retirement.FateOfData}");
        else
            StopNodeBecause(
                $"This node was removed from the ring, {retirement.FateOfData}. It stops. "
                + NodeRetirement.HowToRejoin(retirement.RejoinsAt),
                LogLevel.InfoLevel);
    }

    /// <summary>
    /// Stops the node after a peer has rejected it. The node cannot know what it has lost, or what another process did under its
    /// id. The rejection is persisted, so that repeated restarts cannot raise the start number until peers accept it.
    /// </summary>
    public void OnRejected(PeerLinkActor.Rejected rejected)
    {
        if (_isRejected) return;
        _isRejected = true;
        var restarts = retirement.Retire(node.Ring.Value!);
        try
        {
            node.Disk.Data.MarkTurnedAway($"node {rejected.By} has rejected this node ({rejected.Reason})");
        }
        catch (StorageException failure)
        {
            log.Error(
                failure, "The rejection of this node could not be written to disk. It will be rejected again at its next start");
        }
        if (restarts) Restart($"Node {rejected.By} has rejected this node: {rejected.Reason}");
        else
            StopNodeBecause(
                $"Node {rejected.By} has rejected this node: {rejected.Reason}. "
                + "This node stops, and will not start with this data again. Nothing was changed on the other nodes. "
                + "Replace it by a node with a new id and an empty data directory (kv replace).");
    }

    public void OnOtherSecret()
    {
        var differing = node.MembersWithOtherSecret().Count;
        var members = node.Ring.Value!.Members.Length;
        if (!SecretCheck.IsOutvoted(differing, members)) return;
        RefuseRing(
            $"This node's kv-store.cluster.secret differs from that of {differing} of the {members} members. "
            + $"This node stops, and its data is intact. {SecretCheck.Remedy}.");
    }

    /// <summary>The node gives up its data only if it can be spared, because all nodes may have been restored.</summary>
    public void OnRolledBack(PeerLinkActor.RolledBack notice)
    {
        if (_isRejected) return;
        _isRejected = true;
        var why = $"This node's data directory has gone back in time: node {notice.SeenBy} has seen it with later writes";
        if (node.Disk.HasDiscardedTail) why += ", and the end of its commit log was damaged";
        var restarts = false;
        if (notice.CanBeSpared) restarts = retirement.Retire(node.Ring.Value!);
        if (restarts) Restart(why);
        else RefuseRing($"{why}. {NodeRetirement.AfterRollback}");
    }

    /// <summary>
    /// Logs the reason and stops the node. The first reason is the one that <see cref="KvNode.Stopped"/> returns.
    /// </summary>
    public void StopNodeBecause(string reason, LogLevel level = LogLevel.ErrorLevel, Exception? cause = null)
    {
        log.Log(level, cause, "{Reason}", reason);
        if (Reason is not null) return;
        Reason = reason;
        if (ConfigurationFiles.IsStandalone(supervisor.System.Settings.Config))
            CoordinatedShutdown.Get(supervisor.System).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);
        else
        {
            supervisor.Self.Tell(StopNode.Instance, supervisor.Self);
            timers.StartSingleTimer(nameof(Stopped), new Stopped(IsClean: false), StopTimeout);
        }
    }

    /// <summary>An actor system hosts one node in its life, so a new id needs a new one.</summary>
    private void Restart(string why)
    {
        Reason ??= node.WhyStopped =
            $"{why}. Its actor system terminates. At its next start it sets its data aside, and joins under a new id.";
        log.Warning("{Reason}", Reason);
        CoordinatedShutdown.Get(supervisor.System).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);
    }
}
