using Akka.Actor;
using KvStore.Core.Identity;

namespace KvStore.Node.Actors;

/// <summary>The network between this node's actors and those of other nodes.</summary>
internal interface IPeerNetwork
{
    /// <summary>This actor system's address. It has no host and port if remoting is off.</summary>
    Address Self { get; }

    /// <summary>
    /// Identifies this actor system to all current and future peers. Systems of another cluster are refused from then on.
    /// </summary>
    /// <param name="cluster">The cluster id, or none if the node has not joined a cluster.</param>
    /// <param name="node">This node's id.</param>
    /// <param name="restrictsNonMembers">Whether systems that are not nodes may reach only the client-facing actors.</param>
    void Introduce(ClusterId cluster, NodeId node, bool restrictsNonMembers);

    /// <summary>Trusts the system at an address, whose handshake has shown that it is a node of this cluster.</summary>
    void Admit(Address address);

    /// <summary>Returns a ref to the actor at a remote path. It stays valid across restarts of that system.</summary>
    IActorRef At(Address address, string path);

    /// <summary>
    /// Returns whether Akka.Remote is connected to an address. This does not imply that messages are delivered.
    /// </summary>
    bool IsConnected(Address address);

    /// <summary>Closes the Akka.Remote connections to an address. The next message reconnects.</summary>
    void Disconnect(Address address);

    /// <summary>
    /// Like <see cref="Disconnect"/>, unless the actor system at the address answers a probe. An application shares these
    /// connections, and its system can be running while its node is not.
    /// </summary>
    Task DisconnectIfSilent(Address address);

    /// <summary>
    /// Opens a direct connection for one link. The link receives <c>ConnectionEvent.Connected</c>,
    /// <c>ConnectionEvent.Unsupported</c> or <c>ConnectionEvent.Unreachable</c>.
    /// </summary>
    /// <param name="address">The peer's address.</param>
    /// <param name="name">The name of the remote link.</param>
    /// <param name="link">The local link that owns the connection.</param>
    void OpenConnection(Address address, string name, IActorRef link);

    /// <summary>
    /// Registers a link for inbound connections to a name. The link receives <c>ConnectionEvent.Accepted</c> for each.
    /// </summary>
    void Answer(string name, IActorRef link);

    /// <summary>Unregisters a name.</summary>
    void Leave(string name);

    /// <summary>
    /// Sends a message to a link after the work already queued in this process, so that its messages join the same batch.
    /// </summary>
    void TellAfterOthers(IActorRef link, object message);
}
