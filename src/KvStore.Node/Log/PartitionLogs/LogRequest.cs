using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>From the coordinator, which has taken a slot for it: runs a request on a log.</summary>
/// <param name="Partition">The partition of the request's key.</param>
/// <param name="Envelope">The request.</param>
/// <param name="Relayed">The message that enclosed the request, if another member has relayed it.</param>
internal sealed record LogRequest(PartitionId Partition, RequestEnvelope Envelope, LogProtocol.RelayedRequest? Relayed = null)
    : ILocalMessage
{
    public ClientProtocol.ILeaderRequest Request => (ClientProtocol.ILeaderRequest)Envelope.Request;
}
