using System.Net;
using KvStore.Transport;
using KvStore.Transport.Tls;

namespace KvStore.Node.Clients;

/// <summary>What the transport knows about a client of the remoting port. No message can change it.</summary>
/// <param name="Remote">Its address; null if unknown.</param>
/// <param name="Peer">What its TLS handshake has proved.</param>
internal sealed record ClientOrigin(IPEndPoint? Remote, PeerCredentials Peer)
{
    public static ClientOrigin Of(SocketChannel channel) => new(channel.Remote, channel.Peer);
}
