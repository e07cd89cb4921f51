using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.EndToEnd;

/// <summary>A member is down, and a server with a certificate from another authority listens on its port.</summary>
[Trait("Part", "operations")]
public sealed class ForeignServerSpec
{
    [Fact]
    public async Task Members_refuse_a_server_with_a_foreign_certificate_by_name_and_keep_serving()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(ForeignServerSpec)), "--tls");
        await Answers(cluster, "OK", "put", "fruit", "apple");
        await cluster.Kill(3);
        using (var certificate = await ForeignCertificate())
        using (var server = new ForeignServer(cluster.RemotingPort(3), certificate))
        {
            await Waiting.Until(() => Task.FromResult(server.Calls >= 40), "the others have called him again and again");
            for (var node = 1; node <= 2; node++)
            {
                var refusals = cluster.Log(node).Split('\n')
                    .Where(line => line.Contains("Closed the connection to", StringComparison.Ordinal)).ToList();
                Assert.Contains("its certificate CN=strange, signed by CN=another CA, does not lead to a trusted authority",
                    Assert.Single(refusals, line => line.Contains("SocketTransport", StringComparison.Ordinal)),
                    StringComparison.Ordinal);
                Assert.True(refusals.Count <= 3, $"a line a try:\n{cluster.Log(node)}");
            }
            await Answers(cluster, "apple", "get", "fruit");
            await Answers(cluster, "OK", "put", "fruit", "pear");
        }
        await cluster.Up();
        await Waiting.Until(async () => (await cluster.Kv("status")).ExitCode == 0, "the member is back at its port");
        await Answers(cluster, "pear", "get", "fruit");
    }

    private static async Task Answers(RealCluster cluster, string expected, params string[] command)
    {
        var answer = await cluster.Kv(command);
        Assert.True(
            expected == answer.Output,
            $"kv {string.Join(' ', command)}: {answer.ExitCode} {answer.Output} {answer.Errors}\n{cluster.Log(1)}");
    }

    private static async Task<X509Certificate2> ForeignCertificate()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-strange-").FullName;
        try
        {
            Assert.Equal(0, (await Programs.Kv("cert", "ca", "--name", "another CA", "--out", folder)).ExitCode);
            Assert.Equal(
                0, (await Programs.Kv("cert", "node", "--name", "strange", "--host", "127.0.0.1", "--out", folder)).ExitCode);
            return X509CertificateLoader.LoadPkcs12FromFile(Path.Combine(folder, "strange.p12"), "");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Presents its certificate to every client, and counts the connections.</summary>
    private sealed class ForeignServer : IDisposable
    {
        private readonly TcpListener _port;
        private readonly X509Certificate2 _certificate;
        private int _calls;

        public ForeignServer(int port, X509Certificate2 certificate)
        {
            _port = new TcpListener(IPAddress.Loopback, port);
            _certificate = certificate;
            _port.Start();
            _ = Serve();
        }

        public int Calls => Volatile.Read(ref _calls);

        public void Dispose() => _port.Dispose();

        private async Task Serve()
        {
            try
            {
                while (true) _ = SendHello(await _port.AcceptTcpClientAsync());
            }
            catch (Exception end) when (end is SocketException or ObjectDisposedException)
            {
            }
        }

        private async Task SendHello(TcpClient caller)
        {
            using (caller)
            await using (var tls = new SslStream(caller.GetStream()))
            {
                try
                {
                    await tls.AuthenticateAsServerAsync(_certificate);
                    await tls.ReadExactlyAsync(new byte[1]);
                }
                catch (Exception refused) when (refused is IOException or AuthenticationException)
                {
                }
                Interlocked.Increment(ref _calls);
            }
        }
    }
}
