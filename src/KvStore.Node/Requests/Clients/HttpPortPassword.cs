using System.Net;
using KvStore.Node.Accounts;

namespace KvStore.Node.Clients;

/// <summary>
/// The password of the HTTP port, with which <c>default</c> can also log in at the remoting port, because <c>kv</c> uses both. It
/// is valid only for a client that the HTTP port would admit, so it grants no additional rights. Immutable.
/// </summary>
/// <param name="password">The password; empty if the port has none.</param>
/// <param name="isOnLoopback">Whether the HTTP port is reachable only from this machine.</param>
/// <param name="needsCertificate">Whether the HTTP port also requires a client certificate.</param>
internal sealed class HttpPortPassword(string password, bool isOnLoopback, bool needsCertificate)
{
    public LoginPort Port { get; } = new(ClientLogins.PortName, password, admitsAnonymous: false);

    public bool Admits(ClientOrigin origin, ReadOnlySpan<byte> given) =>
        (!isOnLoopback || (origin.Remote is { } remote && IPAddress.IsLoopback(remote.Address)))
        && (!needsCertificate || origin.Peer.Certificate is not null) && Port.Matches(given);
}
