using KvStore.Node.Accounts;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>Runs the operations of .NET clients that no leader runs: those on tables and on change feeds. Thread-safe.</summary>
internal interface IClientOperations
{
    /// <summary>Checks the remaining rights, runs the operation, and replies once.</summary>
    /// <param name="request">A <see cref="TableAction"/> or a <see cref="Core.Changes.FeedRequest"/>.</param>
    /// <param name="login">The client's account.</param>
    /// <param name="caller">Null for the client in the node's own actor system.</param>
    /// <param name="replyTo">Receives the reply.</param>
    void Start(ClientProtocol.RunCommand request, Login login, Caller? caller, ClientReply replyTo);
}
