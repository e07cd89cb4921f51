using KvStore.Node.Accounts;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>Runs the operations of .NET clients on tables. Thread-safe.</summary>
internal interface IClientTables
{
    /// <summary>Checks the rights for the table, runs the operation, and replies once.</summary>
    /// <param name="request">A request as <see cref="TableAction"/> describes it.</param>
    /// <param name="login">The client's account.</param>
    /// <param name="caller">Null for the client in the node's own actor system.</param>
    /// <param name="replyTo">Receives the reply.</param>
    void Start(ClientProtocol.RunCommand request, Login login, Caller? caller, ClientReply replyTo);
}
