using Akka.Actor;
using Akka.Pattern;
using Akka.Remote;
using KvStore.Core.Links;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.Node.Accounts;
using KvStore.Node.Actors;
using KvStore.Node.Announcements;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Coordinator;
using KvStore.Node.Decisions;
using KvStore.Node.Disk;
using KvStore.Node.Feeds;
using KvStore.Node.Gossip;
using KvStore.Node.Handoff;
using KvStore.Node.Health;
using KvStore.Node.Hints;
using KvStore.Node.Images;
using KvStore.Node.Latches;
using KvStore.Node.Links;
using KvStore.Node.Maintenance;
using KvStore.Node.Membership;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Pauses;
using KvStore.Node.PubSub;
using KvStore.Node.Repair;
using KvStore.Node.Replication;
using KvStore.Node.RingOwner;
using KvStore.Node.Sending;
using KvStore.Node.Settings;
using KvStore.Node.SizeLimits;
using KvStore.Node.Tables;
using KvStore.Node.Transactions;
using KvStore.Storage;
using static KvStore.Node.NodeSupervisorActor;

namespace KvStore.Node;

/// <summary>
/// Creates and connects the actors of a node, as children of its supervisor. Storage and the ring owner start at once, and the
/// others when the node is in a ring. Owned by the <see cref="NodeSupervisorActor"/>; not thread-safe.
/// </summary>
internal sealed class NodeComponents
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private readonly NodeContext _node;
    private readonly IActorContext _supervisor;
    private readonly IActorRef _ringOwner;
    private IActorRef? _transactions;

    public NodeComponents(NodeContext node, IActorContext supervisor)
    {
        _node = node;
        _supervisor = supervisor;
        Dispatcher = new LinkDispatcher { Supervisor = supervisor.Self, CurrentHealth = node.Peers.Health };
        Storage = StartPart(StorageActor.Props(node.Disk).WithDispatcher(StorageSettings.WriterDispatcher), "storage");
        _ringOwner = StartPart(RingOwner(), "ring");
        Dispatcher.Ring = _ringOwner;
        Dispatcher.Storage = Storage;
    }

    public LinkDispatcher Dispatcher { get; }

    public IActorRef Storage { get; }

    /// <summary>Null until <see cref="StartParts"/>, like <see cref="Limits"/>.</summary>
    public Started? Started { get; private set; }

    public LimitActors? Limits { get; private set; }

    private NodeDisk Disk => _node.Disk;

    public void StartParts(Ring ring, PeerIdentity identity)
    {
        var settings = _node.Settings;
        StartAnnouncements();
        var replication = Replication();
        var replicas = StartPart(ReplicasActor.Props(replication), "replicas");
        Dispatcher.Gossip = StartPart(GossipActor.Props(_node, _ringOwner, Storage), "gossip");
        Dispatcher.Health = StartPart(HealthActor.Props(_node, _node.Admission.OnReplicas), "health");
        Dispatcher.PubSub = StartPart(PubSubActor.Props(_node, _node.PubSub), "pubsub");
        var antiEntropy = StartPart(AntiEntropyActor.Props(_node, _node.Healing, replicas, _ringOwner), "anti-entropy");
        var hints = Dispatcher.Hints = StartHints(replicas, antiEntropy);
        var ballots = new BallotSource(settings.Id, _node.Start.Number);
        var context = new RequestContext(
            _node.Ring, _ringOwner, _node.Peers, replicas, _node.Reachability, settings.Timeouts,
            ContextSigner.Of(settings.Cluster, ring, _node.ClusterIdentity), ballots)
        {
            StartedAt = _supervisor.System.Scheduler.MonotonicClock,
            Hints = hints,
            AntiEntropy = antiEntropy,
            OnWriteAcknowledged = _node.OnWriteAcknowledged,
            MaxValueBytes = settings.Limits.ValueBytes,
            LeaderGate = _node.LeaderGate,
            Requests = _node.Requests,
            Alarms = new Alarms(_supervisor.System.Scheduler),
            TellAfterOthers = _node.Network.TellAfterOthers,
            Clock = NodeClock.Get(_supervisor.System),
            Table = replication.Table,
            Sizes = _node.Sizes,
            Writes = _node.Writes,
            Announcements = _node.Announcements,
            Observers = [_node.Announcements.Events, new ScriptPublisher(_node.PubSub)],
            ReceiversOf = _node.PubSub.ReceiversOf,
            ReservesSentinelChannels = () => _node.PubSub.ReservesSentinelChannels,
            Transactions = () => _transactions!,
            Clients = () => _node.Clients,
        };
        StartTransactions(context);
        Dispatcher.Pauses = _node.Writes.Actor = StartPart(WritePausesActor.Props(context), "pauses");
        Dispatcher.Latches = context.Latches.Actor = StartPart(LatchesActor.Props(context, context.Latches), "latches");
        Disk.Pace.RoundTrip = () => _node.Peers.Distances.LongestRoundTrip;
        var images = StartImages(identity, replicas, context.Logs);
        var moves = new HandoffContext(settings.Id, Disk, Storage, replicas, _node.Ring, _node.Peers.Link, _ringOwner)
        {
            Hints = hints,
            Images = images,
            Logs = context.Logs,
        };
        StartLogs(context, moves, images);
        StartRepairs(new RepairContext(_node, replicas, context.Logs.Parent, _ringOwner) { Storage = Storage });
        var changeLists = Dispatcher.ChangeLists = StartPart(ChangeListsActor.Props(Disk, _node.Ring, Storage), "changes");
        var handoff = StartPart(HandoffActor.Props(moves), "handoff");
        StartPart(CleanupActor.Props(moves), "leftovers");
        StartClusterParts(antiEntropy);
        if (!_node.Accounts.IsConfirmed) _supervisor.ActorOf(ConfirmationActor.Props(_node, _ringOwner), "accounts");
        var coordinators = new Coordinators(context, settings.Shards, settings.Limits.RequestsInFlight, StartPart);
        var coordinator = coordinators.Address;
        Dispatcher.Replicas = replicas;
        Dispatcher.Table = replication.Table;
        Dispatcher.Coordinator = coordinator;
        Dispatcher.Handoff = handoff;
        Limits = new LimitActors(new LimitContext(_node, context, Storage, coordinator), _supervisor);
        var sender = RequestSender.OfNode(_supervisor.System, () => coordinator, _node.Admission);

        // The calls on tables have the sessions from the process's number on, one for each partition.
        var feedRequests = new FeedRequests(context, sender, changeLists, session: identity.Process - 1);
        Started = new Started(coordinators, _ringOwner, handoff, hints, antiEntropy, replicas)
        {
            Logs = context.Logs,
            Latches = context.Latches,
            Tables = new TableSender(context, sender, identity.Process),
            Feeds = new ChangeFeeds(feedRequests),
        };
    }

    /// <summary>Starts and watches a component that the node requires.</summary>
    private IActorRef StartPart(Props props, string name) => _supervisor.Watch(_supervisor.ActorOf(props, name));

    /// <summary>
    /// A persistent actor stops when a journal write fails. The backoff supervisor restarts it from the journal, at the same
    /// path.
    /// </summary>
    private Props RingOwner() =>
        BackoffSupervisor.Props(
            Backoff.OnStop(
                RingOwnerActor.Props(RingOwnerWiring.ContextOf(_node, Dispatcher, Storage)), "owner",
                ShortestPause, LongestPause, randomFactor: 0.2, maxNrOfRetries: -1)
                .WithSupervisorStrategy(KvSupervision.OfParts))
            .WithDeploy(Deploy.Local);

    private ReplicaContext Replication() => new(_node.Settings, _node.Ring, _node.Start, Disk, Storage)
    {
        Peers = _node.Peers,
        IsReachable = _node.IsReachable,
        Options = _node.ReplicaOptions,
        Sizes = _node.Sizes,
        Announcements = _node.Announcements,
    };

    private IActorRef StartHints(IActorRef replicas, IActorRef antiEntropy)
    {
        var hintContext = new HintContext(
            _node.Settings.Hints, _node.Ring, _node.Peers, _node.Reachability, Disk, Storage, replicas, antiEntropy)
        {
            Counters = _node.Healing,
            Descriptions = _node.Descriptions,
        };
        return StartPart(HintActor.Props(hintContext), "hints");
    }

    private ImageContext StartImages(PeerIdentity identity, IActorRef replicas, LogTable logs)
    {
        var context = new ImageContext(Disk, _node.Ring, _node.Peers.Link, _node.ImageTransfers)
        {
            OwnerOf = (partition, kind) => kind == ImageKind.Keys ? replicas : logs.For(partition),
            Routes = new ImageRoutes(identity.Process),
            Health = _node.Peers.Health,
            Options = _node.ImageOptions.WithinLink(_node.Settings.Links.MaxBytes),
        };
        Dispatcher.Images = StartPart(ImagesActor.Props(context), "images");
        return context;
    }

    private void StartRepairs(RepairContext context)
    {
        StartPart(HealerActor.Props(context), "healer");
        _node.Repairs.Actor = StartPart(ScrubActor.Props(context, _node.Repairs), "scrub");
    }

    private void StartAnnouncements() => Dispatcher.Announcements = _node.Announcements.Actor =
        StartPart(AnnouncementsActor.Props(_node, _node.Announcements, Storage, () => Dispatcher.Coordinator), "announcements");

    private void StartTransactions(RequestContext requests)
    {
        var shards = _node.Settings.Shards;
        Func<IActorRef> coordinator = () => Dispatcher.Coordinator ?? ActorRefs.Nobody;
        var limit = Math.Max(1, _node.Settings.Limits.RequestsInFlight / shards);
        _transactions = TransactionShards.AddressOf(requests, [.. Enumerable.Range(0, shards).Select(i => StartPart(
            TransactionsActor.Props(requests, coordinator, _node.Start.Number, limit, i), TransactionShards.NameOf(i)))]);
    }

    /// <summary>Starts the components that need Akka.Remote or Akka.Cluster, if the actor system has them.</summary>
    private void StartClusterParts(IActorRef antiEntropy)
    {
        if (((ExtendedActorSystem)_supervisor.System).Provider is IRemoteActorRefProvider)
            StartPart(QuarantineActor.Props(_node, _ringOwner), "quarantine");
        if (!_supervisor.System.Settings.HasCluster) return;
        Dispatcher.ClusterJoin = StartPart(ClusterJoinActor.Props(_node, _supervisor.System.Scheduler.MonotonicClock), "seat");
        StartPart(MaintenanceActor.Props(_node, _ringOwner, antiEntropy), "keepers");
    }

    private void StartLogs(RequestContext requests, HandoffContext moves, ImageContext images)
    {
        var options = _node.LogOptions with
        {
            SmallObjectBytes = _node.ReplicaOptions.SmallObjectBytes, Extension = TableLog.Instance,
            HedgeAfter = requests.Timeouts.Hedge,
        };
        if (_node.Settings.AntiEntropy.ReapInterval < options.SweepInterval)
            options = options with { SweepInterval = _node.Settings.AntiEntropy.ReapInterval };
        var scrubInterval = _node.Settings.Storage.ScrubInterval;
        if (scrubInterval > TimeSpan.Zero && scrubInterval < options.VerifyInterval)
            options = options with { VerifyInterval = scrubInterval };
        var context = new LogContext(requests, Disk, Storage, options)
        {
            Coordinator = () => Dispatcher.Coordinator,
            Shards = _node.Settings.Shards,
            Announce = moves.Announce,
            Outboxes = _node.Outboxes,
            Images = images,
        };
        var decisions = Dispatcher.Decisions = StartPart(DecisionsActor.Props(context), "decisions");
        requests.Logs.Parent = StartPart(LogsActor.Props(context with { Decisions = decisions }), "logs");
        Dispatcher.Logs = requests.Logs;
    }
}
