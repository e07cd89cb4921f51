using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Maintenance;

/// <summary>
/// /user/kv/keepers: hosts this node's share of the partition timers. Starts the shard region, wakes the timers of the partitions
/// that this node leads, and forwards the local timers' tasks to the node's components. Parent: the node supervisor. Nothing
/// depends on the region, so it may fail to start, or stall while its coordinator is down.
/// </summary>
internal sealed class MaintenanceActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ClusterContext _node;
    private readonly TimeSpan _interval;
    private readonly MaintenanceTasks _tasks;
    private readonly Address _address = ((ExtendedActorSystem)Context.System).Provider.DefaultAddress;
    private IActorRef? _region;

    public MaintenanceActor(ClusterContext node, IActorRef ringOwner, IActorRef antiEntropy)
    {
        _node = node;
        _interval = node.Settings.AntiEntropy.KeeperInterval;
        _tasks = new MaintenanceTasks(
            _ => ringOwner.Tell(RingCommands.AdvanceMoves.Instance),
            partition => antiEntropy.Tell(new AntiEntropyActor.CompareNow(partition)),
            partition => antiEntropy.Tell(new AntiEntropyActor.ReapNow(partition)));
        Receive<Started>(started =>
        {
            _region = started.Region;
            if (!ConfigurationFiles.IsStandalone(Context.System.Settings.Config)) StopEarlyAtShutdown(started.Region);
            Timers.StartPeriodicTimer(Wake.Instance, Wake.Instance, TimeSpan.Zero, _interval);
        });
        Receive<Status.Failure>(
            failure => _log.Warning("The partition timers failed to start. Nothing depends on them: {0}", failure.Cause.Message));
        Receive<Wake>(_ => PartitionSharding.WakeTimers(_region!, LocallyLedPartitions()));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Ring Ring => _node.Ring.Value!;

    public static Props Props(ClusterContext node, IActorRef ringOwner, IActorRef antiEntropy) =>
        LocalProps.Of(() => new MaintenanceActor(node, ringOwner, antiEntropy));

    protected override void PreStart()
    {
        var allocation = new PartitionAllocation(partition => PrimariesOf(partition), IsReachable, NodeOf);
        PartitionSharding.Start(Context.System, Ring.PartitionCount, _tasks, _interval, allocation)
            .PipeTo(Self, success: region => new Started(region));
    }

    /// <summary>A restart keeps the region.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
    }

    /// <summary>The region is a system actor, so it would outlive an embedded node that stops.</summary>
    protected override void PostStop() => _region?.Tell(PoisonPill.Instance);

    /// <summary>
    /// Partition timers have no state to hand over. Without this, the program's shutdown would wait for their coordinator, which
    /// may not be running.
    /// </summary>
    private static void StopEarlyAtShutdown(IActorRef region) =>
        CoordinatedShutdown.Get(Context.System).AddTask(CoordinatedShutdown.PhaseServiceStop, "kv-keepers-stop", () =>
        {
            region.Tell(PoisonPill.Instance, ActorRefs.NoSender);
            return Task.FromResult(Done.Instance);
        });

    private IEnumerable<PartitionId> LocallyLedPartitions() =>
        Ring.PartitionsOf(_node.Self.Id, Ring.Replicas)
            .Where(partition => PrimariesOf(partition).FirstOrDefault(IsReachable) == _node.Self.Id);

    private ImmutableArray<NodeId> PrimariesOf(PartitionId partition) =>
        partition.Value < Ring.PartitionCount ? Ring.PreferenceList(partition, Ring.Replicas).Primaries : [];

    private bool IsReachable(NodeId node) =>
        node == _node.Self.Id || (_node.Peers.IsLinked(node) && _node.Reachability.IsUnsuspected(node));

    private NodeId? NodeOf(IActorRef region) =>
        region.Path.Address.HasLocalScope || region.Path.Address.Equals(_address)
            ? _node.Self.Id
            : _node.Peers.NodeAt(region.Path.Address);

    private sealed record Started(IActorRef Region) : ILocalMessage;

    private sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }
}
