using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Takes the requests of one .NET client to the coordinator: it checks their rights, and queues them for the client's turns.
/// Thread-safe.
/// </summary>
/// <param name="queue">The client's queue.</param>
/// <param name="operations">Runs its operations on tables and change feeds.</param>
/// <param name="requests">Counts the outcomes.</param>
/// <param name="guard">The client's rights; null for the client in the node's own actor system, which needs no login.</param>
internal sealed class ClientSession(ClientQueue queue, IClientOperations operations, PortRequests requests, ClientGuard? guard)
{
    /// <summary>Is cancelled when the client's login is revoked.</summary>
    public CancellationToken Revoked => guard?.Login.Revoked ?? CancellationToken.None;

    /// <summary>The only rows that a client may use are those of journals.</summary>
    public static RequestTally TallyOf(PortRequests requests, IWireMessage request) =>
        (request as ClientProtocol.RunCommand)?.Kind switch
        {
            InvocationKind.Rows => requests.ClientJournals,
            InvocationKind.Table => requests.ClientTables,
            _ => requests.ClientKeys,
        };

    public void Submit(IWireMessage request, IClientChannel client, ClientMemory.RequestCharge? bytes = null)
    {
        var tally = request is ClientProtocol.IClientRequest ? TallyOf(requests, request) : null;
        var replyTo = new ClientReply(client, tally, bytes);
        var allowed = guard is null ? request : guard.Authorize(request, replyTo);
        if (allowed is ClientProtocol.RunCommand { Kind: InvocationKind.Table or InvocationKind.Feed } call)
            operations.Start(call, guard?.Login ?? Login.Node, guard?.Caller, replyTo);
        else if (allowed is not null) queue.Submit(allowed, replyTo);
    }

    /// <summary>Counts a request that has arrived after its deadline.</summary>
    public void CountExpired(IWireMessage request) => TallyOf(requests, request).Count(hasFailed: true);
}
