using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Akka.Configuration;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Transport;

namespace KvStore.Server.Settings;

/// <summary>
/// Provides the node's certificate to remoting. KvStore's transport reads the PEM files itself, and follows their changes.
/// Akka.NET's transport needs a PKCS #12 file, which is temporary: dispose of this once the actor system exists.
/// <para>Owner: the startup code. Invariant: only the process's user can access that file, and its password stays in the
/// process.</para>
/// </summary>
/// <param name="config">The node's settings.</param>
/// <param name="folder">The base directory for relative file names.</param>
internal sealed class RemotingKeys(Config config, string folder) : IDisposable
{
    private const string Tcp = "akka.remote.dot-netty.tcp", CertificatePath = $"{Tcp}.ssl.certificate.path";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly SettingsReader _reader = new(config);

    /// <summary>Created only if the file is needed, so that a node starts on a full disk.</summary>
    private readonly DirectoryInfo _folder =
        new(Path.Combine(Path.GetTempPath(), $"kv-keys-{RandomNumberGenerator.GetHexString(32)}"));

    private readonly string _password = RandomNumberGenerator.GetHexString(32);

    /// <summary>Settings for the actor system, with lower priority than the operator's.</summary>
    public Config Settings => ConfigurationFactory.ParseString($$"""
        {{Tcp}} {
          enable-ssl = on
          ssl {
            certificate { path = {{Quoted(PathOfFile)}}, password = "{{_password}}" }
            pem { {{Pem("certificate")}}, {{Pem("key")}}, {{Pem("ca")}}, {{Pem("client-ca")}} }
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

    /// <summary>Writes the PKCS #12 file, if the transport needs it.</summary>
    /// <exception cref="IOException">The temporary directory is not writable.</exception>
    public void Write(TlsSettings tls)
    {
        if (_reader.OfTheRuntime($"{Tcp}.transport-class")?.Contains(nameof(SocketTransport), StringComparison.Ordinal) == true)
            return;
        X509Certificate2Collection all = [tls.Certificate, .. tls.Chain, .. tls.Authorities];
        try
        {
            WriteFile(all.Export(X509ContentType.Pkcs12, _password)!);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"The transport in {Tcp}.transport-class needs the node's certificate in a temporary file, but {PathOfFile} "
                + $"cannot be written ({problem.Message.TrimEnd('.')}). Nothing was started. Set TMPDIR (on Windows, TMP) to a "
                + "directory that this user can write to.",
                problem);
        }
    }

    public void Dispose()
    {
        _folder.Refresh();
        if (_folder.Exists) _folder.Delete(recursive: true);
    }

    private void WriteFile(byte[] content)
    {
        if (OperatingSystem.IsWindows()) _folder.Create();
        else Directory.CreateDirectory(_folder.FullName, OwnerOnly);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var file = new FileStream(PathOfFile, options);
        file.Write(content);
    }

    private static string Quoted(string text) => JsonSerializer.Serialize(text);

    private string Pem(string name)
    {
        var path = _reader.OfTheRuntime($"kv-store.tls.{name}") is { Length: > 0 } file ? Path.Combine(folder, file) : "";
        return $"{name} = {Quoted(path)}";
    }
}
