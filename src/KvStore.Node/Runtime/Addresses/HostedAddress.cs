using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Addresses;

/// <summary>
/// The address of a replica, log, leader or quorum request, which runs inside an actor, its host. The host receives a message
/// as a <see cref="HostedMessage"/>, unless it names its addressees itself. Addresses of the same host and number are equal.
/// Thread-safe.
/// <para>It does not refer to the addressee. A link keeps an address until the peer replies, and the ended requests of a hung
/// peer would otherwise survive garbage collections and lengthen their pauses.</para>
/// </summary>
internal sealed class HostedAddress(IActorRef host, int number) : MinimalActorRef, IBatchedAddress
{
    public HostedAddress(IActorRef host, PartitionId partition) : this(host, partition.Value)
    {
    }

    public IActorRef Host => host;

    /// <summary>The addressee's place in its host.</summary>
    public int Number => number;

    /// <summary>The partition of a replica, log or leader.</summary>
    public PartitionId Partition => new(number);

    /// <summary>Cached, because the storage actor uses addresses as dictionary keys.</summary>
    public override ActorPath Path => field ??= host.Path / $"part-{number}";

    public override IActorRefProvider Provider => ((IInternalActorRef)host).Provider;

    public IActorRef Resolve(ref object message, ref IActorRef? sender)
    {
        // Wire messages cannot implement the marker interface, which belongs to this project.
        var namesItsAddressees = message is ISelfAddressed or BatchProtocol.IReplicaBatch or LogProtocol.LogEnvelope;
        if (!namesItsAddressees) message = new HostedMessage(this, message);

        // A reply to a message without a sender is dropped, and is not a dead letter.
        sender ??= ActorRefs.Nobody;
        return host;
    }

    protected override void TellInternal(object message, IActorRef? sender)
    {
        Resolve(ref message, ref sender);
        host.Tell(message, sender);
    }
}
