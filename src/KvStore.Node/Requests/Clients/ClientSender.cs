using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Starts the requests of all .NET clients that have had their turns. A large write first waits for its bytes, and requests on
/// other keys pass it. Thread-safe.
/// <para>Invariant: the writes and commands on one key start in order.</para>
/// </summary>
/// <param name="coordinator">This node's coordinator.</param>
/// <param name="attempts">Sends requests to it, and counts them as load.</param>
/// <param name="memory">The node's memory.</param>
/// <param name="failures">Is told about bugs in the handling of a request.</param>
internal sealed class ClientSender(IActorRef coordinator, RequestSender attempts, RequestMemory memory, PortFailures failures)
{
    private readonly Lock _lock = new();

    /// <summary>For each key on which requests wait, the start of the last one.</summary>
    private readonly Dictionary<BucketKey, Task> _waiting = [];

    internal PortFailures Failures => failures;

    internal RequestSender Attempts => attempts;

    internal RequestMemory Memory => memory;

    public static ClientSender Of(ActorSystem system, IActorRef coordinator, AdmissionGate gate, RequestMemory memory) =>
        new(coordinator, RequestSender.OfNode(system, () => coordinator, gate), memory, PortFailures.Get(system));

    /// <summary>Sends a message that is no load and has no timeout, such as a watch.</summary>
    public void SendUncounted(IWireMessage message, ClientReply replyTo) => coordinator.Tell(message, new ReplyAddress(replyTo));

    public void Send(ClientProtocol.IClientRequest request, ClientReply replyTo)
    {
        var attempt = new ClientAttempt(this, request, replyTo);
        if (request is not ClientProtocol.ILeaderRequest)
        {
            attempt.Start();
            return;
        }
        lock (_lock)
        {
            var earlier = _waiting.Count > 0 ? _waiting.GetValueOrDefault(request.Key) : null;
            if (earlier is null && PortTicket.BytesOf(request) < PortTicket.LargeBytes) attempt.Start();
            else _ = RememberUntil(attempt.StartAfter(earlier), request.Key);
        }
    }

    private async Task RememberUntil(Task started, BucketKey key)
    {
        _waiting[key] = started;
        await started;
        lock (_lock)
        {
            if (_waiting.GetValueOrDefault(key) == started) _waiting.Remove(key);
        }
    }
}
