using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using KvStore.Node.Addresses;
using KvStore.Node.Settings;

namespace KvStore.Node.Membership;

/// <summary>
/// Offers a service to Akka's cluster clients. Without local affinity the mediator picks any node that has registered the
/// service, even an unreachable one, and <see cref="RingDowning"/> never removes a dead member of the ring. So a standalone node
/// runs a receptionist that always asks for local affinity. An embedded node shares the program's receptionist and leaves its
/// routing alone.
/// </summary>
internal static class Receptionist
{
    /// <summary>Keeps the service registered until <paramref name="stopped"/> completes.</summary>
    public static void Offer(ActorSystem system, IActorRef service, Task stopped)
    {
        if (ConfigurationFiles.IsStandalone(system.Settings.Config) && !system.HasExtension<ClusterClientReceptionist>())
            StartWithLocalAffinity((ExtendedActorSystem)system, service);
        else _ = Register(ClusterClientReceptionist.Get(system), service, stopped);
    }

    private static async Task Register(ClusterClientReceptionist shared, IActorRef service, Task stopped)
    {
        shared.RegisterService(service);
        await stopped;
        shared.UnregisterService(service);
    }

    private static void StartWithLocalAffinity(ExtendedActorSystem system, IActorRef service)
    {
        var mediator = DistributedPubSub.Get(system).Mediator;
        mediator.Tell(new Put(service));
        var props = ClusterReceptionist.Props(WithLocalAffinity(mediator), ClusterReceptionistSettings.Create(system));
        var section = system.Settings.Config.GetConfig("akka.cluster.client.receptionist");
        var dispatcher = section.GetString("use-dispatcher") is { Length: > 0 } named ? named : "akka.actor.internal-dispatcher";
        system.SystemActorOf(props.WithDispatcher(dispatcher), section.GetString("name"));
    }

    private static RouterAddress WithLocalAffinity(IActorRef mediator) => new(mediator, (ref message, _) =>
    {
        if (message is Send { LocalAffinity: false } send) message = new Send(send.Path, send.Message, localAffinity: true);
        return mediator;
    });
}
