using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Embedding;

/// <summary>What a starting node shares with its <see cref="FormationActor"/>. Thread-safe.</summary>
internal sealed class HostFormation
{
    private readonly TaskCompletionSource<Ring?> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ActorSystem _system;
    private readonly NodeSettings _settings;
    private readonly IActorRef _actor;
    private volatile Address[] _members = [];

    /// <exception cref="SettingsException">The actor system is not clustered.</exception>
    public HostFormation(ActorSystem system, NodeSettings settings)
    {
        if (!system.Settings.HasCluster)
            throw new SettingsException(
                ["kv-store.cluster.initial-nodes: needs akka.actor.provider = cluster. Enable clustering, or list the members"]);
        (_system, _settings, _actor) = (system, settings, FormationActor.Start(system, this, settings.Cluster));
        LocalNode.Of(system).Peers = () => Members;
    }

    /// <summary>The actor systems that were last seen with a node of the cluster.</summary>
    public Address[] Members
    {
        get => _members;
        set => _members = value;
    }

    /// <summary>The first ring, if this node is a founder.</summary>
    public Ring? First => _first.Task.IsCompleted ? _first.Task.Result : null;

    /// <summary>Returns the first ring if this node is a founder, and null if it has joined or is to join.</summary>
    /// <exception cref="NodeStoppedException">The actor system has terminated.</exception>
    public async Task<Ring?> Run(RingMember self, bool hasCluster, NodeStartup startup)
    {
        _actor.Tell(new FormationActor.Begin(self, hasCluster, founders => StaticRing.Of(_settings, startup, founders)));
        if (hasCluster) return First;
        await Task.WhenAny(_first.Task, _system.WhenTerminated);
        return _first.Task.IsCompleted
            ? First
            : throw new NodeStoppedException("The actor system terminated before this node had a cluster. Nothing was stored.");
    }

    public void Decide(Ring? first) => _first.TrySetResult(first);

    public void OnStarted(KvNode node) => _actor.Tell(new FormationActor.NodeStarted(node));
}
