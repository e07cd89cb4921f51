using Akka.Actor;
using Akka.Cluster;
using KvStore.Core.Membership;
using KvStore.Node.Actors;

namespace KvStore.Node.Membership;

/// <summary>
/// A node's downing provider. It downs a member of the Akka cluster only if its node was removed from the ring or has restarted
/// at another address. A minority therefore keeps serving, as do all nodes while one is dead. Akka.NET itself replaces a node
/// that restarts at the same address, with the help of <see cref="RejoinWatch"/> if another one is dead. Configured by
/// <c>akka.cluster.downing-provider-class</c>.
/// </summary>
internal sealed class RingDowning : IDowningProvider
{
    public RingDowning(ActorSystem system, Cluster cluster)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(cluster);
        // The addresses must survive a restart of the actor, because each removal from the ring is published only once.
        var former = new FormerAddresses();
        DowningActorProps = LocalProps.Of(() => new RingDowningActor(cluster, former));
    }

    /// <summary>Zero, because no work fails over from a downed node.</summary>
    public TimeSpan DownRemovalMargin => TimeSpan.Zero;

    public Props DowningActorProps { get; }
}
