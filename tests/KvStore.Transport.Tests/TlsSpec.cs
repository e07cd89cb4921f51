using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace KvStore.Transport.Tests;

/// <summary>Tests which certificates are trusted, and the messages for those that are not.</summary>
public sealed class TlsSpec : IDisposable
{
    private readonly TestAuthority _ours = new("ours"), _strange = new("strange");

    public void Dispose()
    {
        _ours.Dispose();
        _strange.Dispose();
    }

    [Fact]
    public async Task Systems_of_one_intermediate_authority_connect()
    {
        await using var here = new TestSystem(settings: _ours.Settings("here"));
        await using var there = new TestSystem(settings: _ours.Settings("there"));
        Assert.Equal("akka.ssl.tcp", here.Address.Protocol);
        await here.Reaches(there);
        await there.Reaches(here);
    }

    [Theory]
    [InlineData(Kind.Ours, Kind.DotNetty)]
    [InlineData(Kind.DotNetty, Kind.Ours)]
    public async Task Systems_on_Akkas_own_transport_are_reached_over_TLS(Kind one, Kind other)
    {
        // DotNetty validates against the machine's authorities, which do not include ours.
        string Settings(Kind kind) => _ours.Settings($"{kind}", kind == Kind.DotNetty ? "suppress-validation = on" : "");
        await using var here = new TestSystem(one, settings: Settings(one));
        await using var there = new TestSystem(other, settings: Settings(other));
        await here.Reaches(there);
        await there.Reaches(here);
    }

    [Fact]
    public async Task A_silent_TLS_1_2_peer_is_sent_an_empty_frame_to_prompt_its_reply()
    {
        // Akka.NET's own transport sometimes delays its first reply until there is more to read.
        using var port = new TcpListener(System.Net.IPAddress.Loopback, 0);
        port.Start();
        await using var here = new TestSystem(settings: _ours.Settings("here", signedByTheRoot: true));
        here.System.ActorSelection($"akka.ssl.tcp://test@127.0.0.1:{((System.Net.IPEndPoint)port.LocalEndpoint).Port}/user/echo")
            .Tell("hello");
        using var caller = await port.AcceptTcpClientAsync();
        await using var tls = new SslStream(
            caller.GetStream(), leaveInnerStreamOpen: false, (_, shown, _, _) => shown is not null);
        await tls.AuthenticateAsServerAsync(
            _ours.Issue("there"), clientCertificateRequired: true, SslProtocols.Tls12, checkCertificateRevocation: false);
        var frames = new FrameReader(tls, 1000, length => new byte[length]);
        Assert.NotEqual(0, await Next());
        Assert.Equal(0, await Next());

        async Task<int> Next()
        {
            ArraySegment<byte> frame;
            while (!frames.TryNext(out frame)) Assert.True(await frames.Fill());
            return frame.Count;
        }
    }

    [Theory]
    [InlineData(SslProtocols.None, SslProtocols.Tls13)]
    [InlineData(SslProtocols.Tls12, SslProtocols.Tls12)]
    public async Task The_newest_TLS_version_is_used_and_1_2_with_older_peers(SslProtocols offered, SslProtocols spoken)
    {
        await using var system = new TestSystem(settings: _ours.Settings("here", signedByTheRoot: true));
        using var caller = new TcpClient();
        await caller.ConnectAsync("127.0.0.1", system.Port);
        await using var tls = new SslStream(caller.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            EnabledSslProtocols = offered,
            ClientCertificates = [_ours.Issue("caller")],
            CertificateChainPolicy = _ours.Policy(),
        });
        Assert.Equal(spoken, tls.SslProtocol);
    }

    [Fact]
    public async Task With_name_checks_the_certificate_must_name_the_target_host()
    {
        const string named = "validate-certificate-hostname = on";
        await using var here = new TestSystem(settings: _ours.Settings("here", named));
        await using var there = new TestSystem(
            settings: $"{_ours.Settings("there")}\nakka.remote.dot-netty.tcp.hostname = localhost");
        await here.Reaches(there);
        there.At(here, "echo").Tell("hello"); // 127.0.0.1 is in no certificate, which matters only to a system that checks it
        await using var strict = new TestSystem(settings: _ours.Settings("strict", named));
        strict.At(here, "echo").Tell("hello");
        await strict.Says("its certificate CN=here, signed by CN=ours below, is not for 127.0.0.1");
    }

    [Fact]
    public async Task Without_validation_any_certificate_is_accepted_and_without_mutual_authentication_none_is_needed()
    {
        await using var here = new TestSystem(settings: _ours.Settings("here", "suppress-validation = on"));
        await using var stranger = new TestSystem(settings: _strange.Settings("stranger", "suppress-validation = on"));
        await here.Reaches(stranger);
        const string one = "require-mutual-authentication = off";
        await using var server = new TestSystem(settings: _ours.Settings("server", one, uses: TestAuthority.ServerUse));
        await using var client = new TestSystem(settings: _ours.Settings("client", one));
        await client.Reaches(server);
    }

    [Fact]
    public void An_unusable_file_stops_the_start_and_is_named()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-files-");
        try
        {
            string File(string name, params X509Certificate2[] all)
            {
                var path = Path.Combine(folder.FullName, name);
                System.IO.File.WriteAllBytes(
                    path, new X509Certificate2Collection(all).Export(X509ContentType.Pkcs12, TestAuthority.Password)!);
                return path;
            }

            Assert.Contains("certificate.path is empty", Refused(""), StringComparison.Ordinal);
            Assert.Contains("cannot be read as a PKCS #12 file", Refused("/no/such/file.p12"), StringComparison.Ordinal);
            Assert.Contains(
                "no certificate with its private key", Refused(File("public.p12", _ours.Root)), StringComparison.Ordinal);
            Assert.Contains("no peer can be trusted", Refused(File("alone.p12", _ours.Issue("alone"))), StringComparison.Ordinal);
            Assert.Contains("the machine's store", Refused("", "certificate.common-name = alone"), StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static string Refused(string file, string more = "") => Assert.IsType<ConfigurationException>(
        StartFailure.Of(
            Assert.ThrowsAny<Exception>(() => new TestSystem(settings: TestAuthority.SettingsOf(file, more))))).Message;
}
