using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using KvStore.Listeners.Settings;
using KvStore.Node.Settings;

namespace KvStore.Server.Settings;

/// <summary>
/// Provides the node's certificate to Akka.Remote, which needs a PKCS #12 file. Dispose of this once the actor system exists, to
/// delete the file. Both sides of an association present certificates, which must chain to the cluster's authorities.
/// <para>Owner: the startup code. Invariant: only the process's user can access the file, and its password stays in the
/// process.</para>
/// </summary>
internal sealed class RemotingKeys : IDisposable
{
    private const string Tcp = "akka.remote.dot-netty.tcp", CertificatePath = $"{Tcp}.ssl.certificate.path";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-keys-");
    private readonly string _password = RandomNumberGenerator.GetHexString(32);

    /// <summary>Settings for the actor system, with lower priority than the operator's.</summary>
    public Config Settings => ConfigurationFactory.ParseString($$"""
        {{Tcp}} {
          enable-ssl = on
          ssl {
            certificate { path = "{{PathOfFile.Replace("\\", "\\\\", StringComparison.Ordinal)}}", password = "{{_password}}" }
            suppress-validation = off
            require-mutual-authentication = on
          }
        }
        """);

    private string PathOfFile => Path.Combine(_folder.FullName, "node.p12");

    /// <summary>
    /// Whether remoting uses the node's certificate: one is configured, and remoting has no file of its own. Unreadable settings
    /// are reported elsewhere.
    /// </summary>
    public static bool AreWanted(Config config)
    {
        var reader = new SettingsReader(config);
        return reader.OfTheRuntime("kv-store.tls.certificate") is { Length: > 0 }
            && reader.OfTheRuntime(CertificatePath) is null or "";
    }

    /// <summary>Writes the file that the settings name.</summary>
    public void Write(TlsSettings tls)
    {
        X509Certificate2Collection all = [tls.Certificate, .. tls.Chain, .. tls.Authorities];
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var file = new FileStream(PathOfFile, options);
        file.Write(all.Export(X509ContentType.Pkcs12, _password)!);
    }

    public void Dispose()
    {
        _folder.Refresh();
        if (_folder.Exists) _folder.Delete(recursive: true);
    }
}
