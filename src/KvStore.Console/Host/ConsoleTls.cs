using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Petabridge.Cmd.Host;

/// <summary>
/// The console's TLS. One port serves clients with and without it, so that a client on the node's own machine needs no
/// certificate authority. Immutable.
/// </summary>
/// <param name="options">Returns the options of a handshake, with the present certificate.</param>
/// <param name="isRequired">Whether clients on other machines must use TLS.</param>
internal sealed class ConsoleTls(Func<SslServerAuthenticationOptions> options, bool isRequired)
{
    /// <summary>The first byte of a TLS handshake. A console frame begins with zero, the top byte of its length.</summary>
    private const byte HandshakeRecord = 0x16;

    /// <summary>Returns the client's stream, after the handshake if the client begins one.</summary>
    public async Task<Stream> Open(Socket client)
    {
        var first = new byte[1];
        await client.ReceiveAsync(first, SocketFlags.Peek);
        var plain = new NetworkStream(client);
        if (first[0] != HandshakeRecord) return plain;
        var secured = new SslStream(plain);
        try
        {
            await secured.AuthenticateAsServerAsync(options());
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns why a client without TLS is refused, or null if it is served.</summary>
    public string? RefusalOfPlain(IPAddress client) => isRequired && !IPAddress.IsLoopback(client)
        ? "This console requires TLS from other machines. Nothing was done. Connect to tls://HOST:PORT, with KV_CA set."
        : null;
}
