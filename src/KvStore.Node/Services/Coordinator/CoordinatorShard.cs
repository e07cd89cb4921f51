using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Routing;

namespace KvStore.Node.Coordinator;

/// <summary>What the parts of one coordinator actor share. Used only on its thread.</summary>
/// <param name="Context">The context of all requests.</param>
/// <param name="Slots">The limit on the open requests of all coordinators.</param>
/// <param name="All">All coordinators of the node.</param>
/// <param name="Number">Its place among them.</param>
/// <param name="Self">The actor.</param>
internal sealed record CoordinatorShard(
    RequestContext Context, RequestCapacity Slots, Coordinators All, int Number, IActorRef Self)
{
    public PartitionViews Views { get; } = new(Context);

    /// <summary>The messages of the present pass.</summary>
    public MessageBatcher Outbox { get; } = new();

    public TimeSpan Now => Views.Now;
}
