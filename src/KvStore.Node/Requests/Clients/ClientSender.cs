using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Sending;

namespace KvStore.Node.Clients;

/// <summary>What the requests of all .NET clients of a node share.</summary>
/// <param name="Coordinator">This node's coordinator.</param>
/// <param name="Attempts">Sends requests to it, and counts them as load.</param>
/// <param name="Memory">The node's memory.</param>
/// <param name="Failures">Is told about bugs in the handling of a request.</param>
internal sealed record ClientSender(IActorRef Coordinator, RequestSender Attempts, RequestMemory Memory, PortFailures Failures)
{
    public static ClientSender Of(ActorSystem system, IActorRef coordinator, AdmissionGate gate, RequestMemory memory) =>
        new(coordinator, RequestSender.OfNode(system, () => coordinator, gate), memory, PortFailures.Get(system));
}
