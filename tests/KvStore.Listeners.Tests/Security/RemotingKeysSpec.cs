using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Server.Settings;
using KvStore.Transport.Tls;

namespace KvStore.Listeners.Tests.Security;

/// <summary>Tests how the node's certificate is passed to remoting.</summary>
public sealed class RemotingKeysSpec : IDisposable
{
    private const string Files = "kv-store.tls { certificate = n1.pem, key = n1.key, ca = n1.ca.pem }";
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-keys-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_stores_transport_reads_the_PEM_files_and_no_copy_of_the_key_is_written()
    {
        using var keys = new RemotingKeys(Config(Files), _folder);
        keys.Write(Tls());
        var read = new KeyFiles(keys.Settings.GetConfig($"{Tcp}.ssl")).Read();
        Assert.Equal("CN=n1", read.Own!.Subject);
        Assert.Equal("CN=authority", Assert.Single(read.Authorities).Subject);
        // Even an empty directory would keep the node from starting on a full disk.
        Assert.False(Directory.Exists(Path.GetDirectoryName(keys.Settings.GetString($"{Tcp}.ssl.certificate.path"))));
    }

    [Fact]
    public void Another_transport_gets_the_nodes_certificate_and_its_authority_in_a_temporary_file()
    {
        using var keys = new RemotingKeys(Config($"{Files}\n{Tcp}.transport-class = another"), _folder);
        keys.Write(Tls());
        var path = keys.Settings.GetString($"{Tcp}.ssl.certificate.path")!;
        var all = X509CertificateLoader.LoadPkcs12CollectionFromFile(
            path, keys.Settings.GetString($"{Tcp}.ssl.certificate.password"));
        Assert.Equal("CN=n1", Assert.Single(all, certificate => certificate.HasPrivateKey).Subject);
        Assert.Equal("CN=authority", Assert.Single(all, certificate => !certificate.HasPrivateKey).Subject);
        foreach (var flag in (string[])["enable-ssl", "ssl.require-mutual-authentication"])
            Assert.True(keys.Settings.GetBoolean($"{Tcp}.{flag}"));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));

        keys.Dispose();
        Assert.False(Directory.Exists(Path.GetDirectoryName(path)));
    }

    [Fact]
    public void A_temporary_folder_that_cannot_be_created_is_named_with_the_remedy()
    {
        using var keys = new RemotingKeys(Config($"{Files}\n{Tcp}.transport-class = another"), _folder);
        var temporary = Path.GetDirectoryName(keys.Settings.GetString($"{Tcp}.ssl.certificate.path"))!;
        // A file in its place stops every user, whereas permissions do not stop root.
        using var obstacle = File.Create(temporary, bufferSize: 1, FileOptions.DeleteOnClose);
        var tls = Tls();

        var failure = Assert.Throws<IOException>(() => keys.Write(tls));

        Assert.Contains(temporary, failure.Message, StringComparison.Ordinal);
        Assert.Contains("Nothing was started", failure.Message, StringComparison.Ordinal);
        Assert.Contains("TMPDIR", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(Files, true)]
    [InlineData("kv-store.tls.certificate { of = mine }", false)]
    [InlineData(Files + "\nakka.remote.dot-netty.tcp.ssl.certificate.path = own.p12", false)]
    public void A_certificate_file_that_is_configured_for_remoting_takes_precedence(string settings, bool wanted) =>
        Assert.Equal(wanted, RemotingKeys.AreWanted(Config(settings)));

    [Fact]
    public void With_the_nodes_certificate_remoting_may_listen_on_any_address()
    {
        using var keys = new RemotingKeys(Config(Files), _folder);
        var configuration = NodeConfiguration.Load(null, [],
            ["kv-store.cluster.members=[\"6f1d3c5a8e7b4290a1c3e5f708192a3b@10.0.0.7:4053\"]", $"{Tcp}.hostname=10.0.0.7"]);
        Assert.Throws<SettingsException>(() => NodeSettings.Read(configuration.Settings));
        Assert.False(NodeSettings.Read(configuration.With(keys.Settings).Settings).Remoting.IsExposed);
    }

    private static Config Config(string settings) =>
        ConfigurationFactory.ParseString(settings).WithFallback(ConfigurationFiles.Reference);

    private TlsSettings Tls()
    {
        using var authority = new TestAuthority("authority");
        authority.Issue(_folder, "n1");
        var reader = new SettingsReader(Config(Files));
        return TlsSettings.Read(reader, _folder)!;
    }
}
