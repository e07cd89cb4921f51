using System.Reflection;
using Akka.Actor;
using Akka.Persistence;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Runtime;

/// <summary>
/// Draws the writer id of each persistent actor from the seed. Akka.Persistence stores a random GUID with every event, whose
/// compressed size would decide what the block cache evicts. It has no setting for the id, so it is replaced by reflection.
/// </summary>
internal sealed class SeededWriterIds(SimulationRandom random) : ActorProducerPluginBase<Eventsourced>
{
    private static readonly FieldInfo WriterId =
        typeof(Eventsourced).GetField("_writerGuid", BindingFlags.NonPublic | BindingFlags.Instance)!;

    public static void Install(ActorSystem system, SimulationRandom random) =>
        ((ExtendedActorSystem)system).ActorPipelineResolver.Register(new SeededWriterIds(random));

    public override void AfterIncarnated(Eventsourced actor, IActorContext context) =>
        WriterId.SetValue(actor, new Guid($"{random.NextUInt64():x16}{random.NextUInt64():x16}").ToString());
}
