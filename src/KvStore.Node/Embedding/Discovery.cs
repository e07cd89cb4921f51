using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Transport;

namespace KvStore.Node.Embedding;

/// <summary>What a starting node shares with its <see cref="FormationActor"/>. Thread-safe.</summary>
internal sealed class Discovery
{
    private readonly TaskCompletionSource<Ring?> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ActorSystem _system;
    private readonly NodeSettings _settings;
    private readonly IActorRef _actor;
    private volatile Address[] _members = [];

    private Discovery(ActorSystem system, NodeSettings settings, ISurvey survey)
    {
        _system = system;
        _settings = settings;
        _actor = survey.Start(FormationActor.Props(this, settings.Cluster, survey));
        if (settings.Cluster.InitialNodes > 0) InProcessNode.Of(system).Peers = () => Members;
    }

    /// <summary>The actor systems through which a node without a ring can join.</summary>
    public Address[] Members
    {
        get => _members;
        set => _members = value;
    }

    /// <summary>The first ring, if this node is a founder.</summary>
    public Ring? First => _first.Task.IsCompleted ? _first.Task.Result : null;

    /// <summary>Returns null if the node can use only the addresses in its settings and its ring.</summary>
    /// <exception cref="SettingsException">The node is to form a cluster, and cannot look for others.</exception>
    public static Discovery? Start(ActorSystem system, NodeSettings settings, NodeStartup startup)
    {
        var cluster = settings.Cluster;
        if (cluster is { InitialNodes: > 0, Seeds.Count: 0 })
            return system.Settings.HasCluster
                ? new Discovery(system, settings, new ClusterSurvey((ExtendedActorSystem)system))
                : throw Unable("needs akka.actor.provider = cluster. Enable clustering, or list the members");
        if (SocketTransport.Of(system) is not { } transport)
            return cluster.InitialNodes == 0 ? null : throw Unable("with seeds, needs remoting on KvStore's own transport");
        return new Discovery(
            system, settings,
            new SeedSurvey((ExtendedActorSystem)system, cluster.Seeds, transport, startup.Resolve ?? transport.Resolve));

        static SettingsException Unable(string why) => new([$"kv-store.cluster.initial-nodes: {why}"]);
    }

    /// <summary>Returns the first ring if this node is a founder, and null if it has joined or is to join.</summary>
    /// <exception cref="NodeStoppedException">The actor system has terminated.</exception>
    public async Task<Ring?> Run(RingMember self, bool hasCluster, NodeStartup startup)
    {
        var hadCluster = FormerData.Exists(_settings, startup.FileSystem);
        var mayFound = _settings.Cluster.InitialNodes > 0 && !hasCluster && !hadCluster;
        _actor.Tell(new FormationActor.Begin(
            self, hasCluster, hadCluster, mayFound ? founders => StaticRing.Of(_settings, startup, founders) : null));
        if (!mayFound) return First;
        InProcessNode.Of(_system).FormingSince = _system.Scheduler.MonotonicClock;
        await Task.WhenAny(_first.Task, _system.WhenTerminated);
        InProcessNode.Of(_system).FormingSince = null;
        return _first.Task.IsCompleted
            ? First
            : throw new NodeStoppedException("The actor system terminated before this node had a cluster. Nothing was stored.");
    }

    public void Decide(Ring? first) => _first.TrySetResult(first);

    public void OnOpened(ClusterContext node, IActorRef supervisor) => _actor.Tell(new FormationActor.Opened(node, supervisor));
}
