using Akka.Actor;
using KvStore.Node.Health;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Maps a message from a peer to a local actor by its type. The node supervisor fills it in as it starts its children. There is
/// no recipient for a message whose actor has not started yet. Thread-safe.
/// </summary>
internal sealed class LinkDispatcher
{
    private volatile IActorRef? _replicas;
    private volatile IActorRef? _coordinator;
    private volatile IActorRef? _gossip;
    private volatile IActorRef? _health;
    private volatile IActorRef? _pubSub;
    private volatile IActorRef? _ring;
    private volatile IActorRef? _handoff;
    private volatile IActorRef? _images;
    private volatile IActorRef? _hints;
    private volatile IActorRef? _decisions;
    private volatile IActorRef? _announcements;
    private volatile IActorRef? _pauses;
    private volatile IActorRef? _latches;
    private volatile IActorRef? _changeLists;
    private volatile IActorRef? _clusterJoin;
    private volatile IActorRef? _storage;
    private volatile ReplicaTable? _table;
    private volatile LogTable? _logs;

    public IActorRef? Supervisor { get; init; }

    /// <summary>Is notified of the links' unanswered requests.</summary>
    public CurrentHealth CurrentHealth { get; init; } = new();

    public IActorRef? Replicas
    {
        get => _replicas;
        set => _replicas = value;
    }

    public IActorRef? Coordinator
    {
        get => _coordinator;
        set => _coordinator = value;
    }

    public IActorRef? Gossip
    {
        get => _gossip;
        set => _gossip = value;
    }

    public IActorRef? Health
    {
        get => _health;
        set => _health = value;
    }

    public IActorRef? PubSub
    {
        get => _pubSub;
        set => _pubSub = value;
    }

    public IActorRef? Ring
    {
        get => _ring;
        set => _ring = value;
    }

    public IActorRef? Handoff
    {
        get => _handoff;
        set => _handoff = value;
    }

    public IActorRef? Images
    {
        get => _images;
        set => _images = value;
    }

    public IActorRef? Announcements
    {
        get => _announcements;
        set => _announcements = value;
    }

    public IActorRef? Pauses
    {
        get => _pauses;
        set => _pauses = value;
    }

    public IActorRef? Latches
    {
        get => _latches;
        set => _latches = value;
    }

    public IActorRef? ChangeLists
    {
        get => _changeLists;
        set => _changeLists = value;
    }

    public IActorRef? Hints
    {
        get => _hints;
        set => _hints = value;
    }

    public IActorRef? Decisions
    {
        get => _decisions;
        set => _decisions = value;
    }

    /// <summary>Null if the actor system is not clustered.</summary>
    public IActorRef? ClusterJoin
    {
        get => _clusterJoin;
        set => _clusterJoin = value;
    }

    /// <summary>The actor that persists the links' state. It receives no messages from peers.</summary>
    public IActorRef? Storage
    {
        get => _storage;
        set => _storage = value;
    }

    /// <summary>Finds a replica directly, bypassing <see cref="Replicas"/>. It also takes the requests with entries.</summary>
    public ReplicaTable? Table
    {
        get => _table;
        set => _table = value;
    }

    public LogTable? Logs
    {
        get => _logs;
        set => _logs = value;
    }

    /// <summary>Returns the recipient of a message, or null if there is none.</summary>
    public IActorRef? For(IWireMessage message) => message switch
    {
        LeaderProtocol.RoutedRequest => Coordinator,
        LatchProtocol.LatchUpdate => Latches,
        LogProtocol.IForLog forLog => _logs?.For(forLog.Partition),
        LogProtocol.RelayedRequest => Coordinator,
        ReplicaProtocol.FillReplica or ReplicaProtocol.MoveStrongData => Handoff,
        ReplicaProtocol.PrepareImage => Handoff,
        ReplicaProtocol.StoreReplica { FallbackFor: not null } => Hints,
        ReplicaProtocol.LeadershipRequest => Coordinator,
        ReplicaProtocol.IReplicaRequest request => _table?.Find(request) ?? Replicas,
        ClientProtocol.IClientRequest or LeaderProtocol.FindLeader => Coordinator,
        BatchProtocol.KeysUsed or BatchProtocol.LimitCrossed => Coordinator,
        BatchProtocol.IReplicaBatch => Replicas,
        GossipProtocol.Gossip => Gossip,
        ImageProtocol.ImageEnvelope => Images,
        AnnouncementProtocol.RegisterInterests or AnnouncementProtocol.Announced => Announcements,
        HealthProtocol.Probe or HealthProtocol.ProbeReply or HealthProtocol.LagReport => Health,
        PubSubProtocol.PubSubEnvelope or PubSubProtocol.PubSubAck => PubSub,
        NodeProtocol.HintQuotaRequest or NodeProtocol.RangeDirty or NodeProtocol.FindHints => Hints,
        LogProtocol.FindOldestReservation => Decisions,
        PauseProtocol.PauseWrites => Pauses,
        ChangeListProtocol.ListChanges => ChangeLists,
        ReportProtocol.AskReport => Supervisor,
        NodeProtocol.BootstrapRequest => ClusterJoin,
        NodeProtocol.RingLogEnvelope or NodeProtocol.AskEpoch or ReplicaProtocol.ReplicaFilled
        or ReplicaProtocol.ImagePrepared or ReplicaProtocol.StrongDataMoved or NodeProtocol.Apply => Ring,
        _ => null,
    };
}
