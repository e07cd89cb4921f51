using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Takes the reply to one message of a .NET client back to it: it applies the client's rights, releases the message's memory, and
/// counts the outcome. It is filled in before the message is sent; any thread may then reply.
/// <para>Invariants: (1) each charge is released once, however many replies arrive; (2) it keeps no written value, because links
/// hold it until a peer replies.</para>
/// </summary>
/// <param name="client">Receives the reply.</param>
/// <param name="tally">Counts the outcome; null for a request that is not counted, such as one for the ring.</param>
/// <param name="bytes">The memory of a large request.</param>
internal sealed class ClientReply(IClientChannel client, RequestTally? tally = null, ClientMemory.RequestCharge? bytes = null)
    : IReplyHandler
{
    private RequestTally.Period? _period = tally?.Begin();

    /// <summary>Null if the client may see the reply as it is, and nothing is audited.</summary>
    public ClientGuard.ReplyFilter? Filter { get; set; }

    public void OnReply(object reply)
    {
        if (reply is not IWireMessage message) return;
        if (Filter is { } filter) filter.Pass(message, this);
        else Finish(message);
    }

    /// <summary>Sends the reply as the client may see it.</summary>
    public void Finish(IWireMessage reply)
    {
        bytes?.Release();
        var isDelivered = client.Deliver(reply);
        var isFirstAndInTime = Interlocked.Exchange(ref _period, null)?.TryEnd() == true;
        if (isFirstAndInTime) tally!.Count(hasFailed: !isDelivered || IsFailureOfCluster(reply));
    }

    private static bool IsFailureOfCluster(IWireMessage reply) =>
        RequestOutcomes.Of(reply) is not (RequestOutcome.Answered or RequestOutcome.Invalid or RequestOutcome.NoBucket)
        && reply is not ClientProtocol.BadRequest { Reason: ClientGuard.Revoked };
}
