using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Everything that one request of a .NET client holds at its port: its turn, its bytes, its place in the metrics, and the rights
/// that filter its reply. It is filled in before the request is sent; any thread may then reply.
/// <para>Invariants: (1) each charge is released once, however many replies arrive; (2) it keeps no written value, because links
/// hold it until a peer replies.</para>
/// </summary>
/// <param name="client">Receives the reply.</param>
/// <param name="tally">Counts the outcome; null for a request that is not counted, such as one for the ring.</param>
/// <param name="bytes">The memory of a large request.</param>
internal sealed class ClientTicket(IClientChannel client, RequestTally? tally = null, ClientMemory.RequestCharge? bytes = null)
    : IReplyHandler
{
    private RequestTally.Period? _period = tally?.Begin();
    private AdmissionGate? _gate;
    private TimeSpan _sentAt;

    /// <summary>Null if the client may see the reply as it is, and nothing is audited.</summary>
    public ClientGuard.ReplyFilter? Filter { get; set; }

    /// <summary>Counts the request as load until its reply.</summary>
    public void TakeTurn(AdmissionGate gate)
    {
        _sentAt = gate.OnSentAlone();
        _gate = gate;
    }

    public void OnReply(object reply)
    {
        Interlocked.Exchange(ref _gate, null)?.OnEnded([_sentAt]);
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
