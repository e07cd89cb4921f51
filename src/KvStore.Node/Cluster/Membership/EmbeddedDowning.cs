using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;

namespace KvStore.Node.Membership;

/// <summary>
/// The downing provider of a program that embeds a node and names none. A program with its own Akka cluster gets Akka.NET's
/// default, the split-brain resolver, with its own settings. If the node forms the cluster, <see cref="RingDowning"/> is used:
/// the resolver would terminate every actor system on the minority side of a network partition. A setting cannot make this
/// choice, because it depends on <see cref="KvSetup"/>.
/// </summary>
internal sealed class EmbeddedDowning : IDowningProvider
{
    private readonly IDowningProvider _chosen;

    public EmbeddedDowning(ActorSystem system, Cluster cluster)
    {
        var setup = system.Settings.Setup.Get<KvSetup>();
        var nodeFormsCluster = setup.HasValue && setup.Value.Startup.JoinsByItself && cluster.Settings.SeedNodes.IsEmpty;
        _chosen = nodeFormsCluster ? new RingDowning(system, cluster) : new SplitBrainResolverProvider(system, cluster);
    }

    public bool UsesSplitBrainResolver => _chosen is SplitBrainResolverProvider;

    public TimeSpan DownRemovalMargin => _chosen.DownRemovalMargin;

    public Props? DowningActorProps => _chosen.DowningActorProps;
}
