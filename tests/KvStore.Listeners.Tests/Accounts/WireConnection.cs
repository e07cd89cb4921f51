using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Transport.Connections;
using KvStore.Transport.Tls;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>A dedicated connection to the fixture's remoting port, on which a spec sends each frame itself.</summary>
internal sealed class WireConnection(Stream stream) : IDisposable
{
    public static readonly TimeSpan Timeout = HangGuard.Timeout;

    /// <param name="node">The node.</param>
    /// <param name="target">The target's name; null for the node's own client target.</param>
    /// <param name="certificate">The name of the PEM files to present; null for none.</param>
    public static async Task<WireConnection> Open(AccountsFixture node, string? target = null, string? certificate = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, node.RemotingPort);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (node.UsesTls) stream = await Secure(stream, node, certificate);
        var connection = new WireConnection(stream);
        await stream.WriteAsync(Connector.Preamble);
        await connection.Send(
            Encoding.UTF8.GetBytes(target ?? ClientHandshake.For(node.Node.Ring.Cluster, node.Node.Settings.Id)));
        await stream.ReadExactlyAsync(new byte[Connector.Preamble.Length]).AsTask().WaitAsync(Timeout);
        return connection;
    }

    public static async Task<WireConnection> LogIn(AccountsFixture node, string account)
    {
        var connection = await Open(node);
        Assert.Equal(
            new ClientConnectionProtocol.LoggedIn(account),
            await connection.Ask(
                new ClientConnectionProtocol.Login(new RequestId(1, 1), account, AccountsFixture.PasswordOf(account))));
        return connection;
    }

    public async Task Send(byte[] frame) => await stream.WriteAsync((byte[])[.. BitConverter.GetBytes(frame.Length), .. frame]);

    public async Task SendLength(int length) => await stream.WriteAsync(BitConverter.GetBytes(length));

    public async Task<IWireMessage?> Ask(IWireMessage request)
    {
        await Send(WireCodec.EncodeNumbered(request));
        return await Receive();
    }

    /// <summary>Returns null if the node has closed the connection.</summary>
    public async Task<IWireMessage?> Receive() => await ReceiveFrame() is { } frame ? WireCodec.DecodeNumbered(frame) : null;

    /// <inheritdoc cref="Receive"/>
    public async Task<byte[]?> ReceiveFrame()
    {
        try
        {
            var length = new byte[sizeof(int)];
            await stream.ReadExactlyAsync(length).AsTask().WaitAsync(Timeout);
            var frame = new byte[BitConverter.ToInt32(length)];
            await stream.ReadExactlyAsync(frame).AsTask().WaitAsync(Timeout);
            return frame;
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => stream.Dispose();

    private static async Task<Stream> Secure(Stream stream, AccountsFixture node, string? certificate)
    {
        var path = Path.Combine(node.Folder, certificate ?? "");
        var tls = new SslStream(stream);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            CertificateChainPolicy = PresentedChain.PolicyOf([X509Certificate2.CreateFromPem(node.Authority.Pem)], []),
            ClientCertificates = certificate is null ? null : [X509Certificate2.CreateFromPemFile($"{path}.pem", $"{path}.key")],
        });
        return tls;
    }
}
