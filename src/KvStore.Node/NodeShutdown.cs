using Akka.Actor;
using Akka.Event;
using KvStore.Node.Coordinator;
using KvStore.Node.Disk;
using KvStore.Node.Replication;
using KvStore.Wire;
using static KvStore.Node.NodeSupervisorActor;

namespace KvStore.Node;

/// <summary>
/// The orderly stop of a node: it closes the leaders, then the replicas, and then the disk. Owned by the
/// <see cref="NodeSupervisorActor"/>; not thread-safe.
/// <para>Invariant: the disk is marked as cleanly closed only if every replica has saved its state.</para>
/// </summary>
internal sealed class NodeShutdown(NodeDisk disk, NodeComponents components, ITimerScheduler timers, ILoggingAdapter log)
{
    /// <summary>The time allowed for closing the leaders. The rest of the stop timeout is for saving state.</summary>
    private static readonly TimeSpan LeaderCloseTimeout = TimeSpan.FromSeconds(2);

    private IActorRef? _stopper;
    private int _closedCoordinators;
    private bool _areLeadersClosed;

    public bool HasBegun => _stopper is not null;

    /// <param name="stopper">Receives <see cref="Stopped"/>.</param>
    public void Begin(IActorRef stopper)
    {
        _stopper = stopper;
        if (disk.IsBroken) ReplyStopped(isClean: false);
        else if (components.Started is not { } started) components.Storage.Tell(StorageProtocol.CloseDisk.Instance);
        else
        {
            // Another node becomes leader for this node's keys once this one is unreachable, so all batches must finish first.
            timers.StartSingleTimer(LeaderCloseTimeout, new LeadersOverdue(), LeaderCloseTimeout);
            foreach (var coordinator in started.Coordinators.Actors) coordinator.Tell(CoordinatorActor.CloseLeaders.Instance);
        }
    }

    public void OnLeadersClosed()
    {
        _closedCoordinators++;
        if (_closedCoordinators == components.Started!.Coordinators.Actors.Count) CloseReplicas();
    }

    public void CloseReplicas()
    {
        if (_areLeadersClosed) return;
        _areLeadersClosed = true;
        timers.Cancel(LeaderCloseTimeout);
        components.Started!.Replicas.Tell(ReplicasActor.CloseReplicas.Instance);
    }

    public void OnReplicasClosed(ReplicasActor.ReplicasClosed closed)
    {
        if (closed.IsClean && !disk.IsBroken) components.Storage.Tell(StorageProtocol.CloseDisk.Instance);
        else ReplyStopped(isClean: false);
    }

    public void OnDiskClosed() => ReplyStopped(isClean: !disk.IsBroken);

    private void ReplyStopped(bool isClean)
    {
        log.Info(
            "This node has stopped {How}", isClean ? "cleanly" : "without saving everything. The next start scans its data");
        _stopper?.Tell(new Stopped(isClean));
    }

    public sealed class LeadersOverdue : ILocalMessage;
}
