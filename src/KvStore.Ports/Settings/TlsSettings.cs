using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Node.Settings;
using KvStore.Ports.Runtime;
using KvStore.Transport.Tls;

namespace KvStore.Ports.Settings;

/// <summary>
/// Section <c>kv-store.tls</c>: this node's identity and the authorities that it trusts. The files are read and validated here,
/// so that errors are found before anything starts.
/// </summary>
/// <param name="Certificate">This node's certificate, with its private key.</param>
/// <param name="Chain">The intermediate authorities that follow it in its file.</param>
/// <param name="Authorities">The cluster's authorities. The machine's trust store is not used.</param>
/// <param name="AsksClients">Whether clients need a certificate issued by <see cref="ClientAuthorities"/>.</param>
internal sealed record TlsSettings(
    X509Certificate2 Certificate, X509Certificate2Collection Chain, X509Certificate2Collection Authorities, bool AsksClients)
{
    private const string Section = "kv-store.tls";
    private const string CertificatePath = $"{Section}.certificate", KeyPath = $"{Section}.key", AuthorityPath = $"{Section}.ca";
    private const string ClientsPath = $"{Section}.client-certificates", ClientAuthorityPath = $"{Section}.client-ca";

    private const UnixFileMode OthersRights =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>The authorities for client certificates; by default, the cluster's.</summary>
    public X509Certificate2Collection ClientAuthorities { get; private init; } = Authorities;

    /// <summary>Whether <see cref="ClientAuthorities"/> come from a file of their own.</summary>
    public bool HasClientAuthorities { get; private init; }

    /// <summary>Whether clients are asked for a certificate, but may connect without one.</summary>
    public bool AcceptsClients { get; private init; }

    /// <summary>The paths of the files.</summary>
    public IReadOnlyList<string> Files { get; private init; } = [];

    /// <summary>Reads the same files again. Throws <see cref="SettingsException"/> if they are invalid now.</summary>
    public Func<TlsSettings> ReadAgain { get; private init; } = () => throw new SettingsException(["there are no files"]);

    /// <summary>Problems that need attention but do not prevent a start.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>Returns the certificate or issuer that expires first. Other nodes refuse this one from then on.</summary>
    public X509Certificate2 FirstToExpire() =>
        new PresentedChain(Certificate, Chain, ListenerRuntime.Machine.Time.GetUtcNow().LocalDateTime)
            .IssuersUnder(Authorities).Prepend(Certificate).MinBy(certificate => certificate.NotAfter)!;

    /// <summary>Whether any TLS file is configured, validly or not.</summary>
    internal static bool IsWanted(SettingsReader reader) =>
        reader.Text(CertificatePath).Length > 0 || reader.Text(KeyPath).Length > 0 || reader.Text(AuthorityPath).Length > 0;

    internal static bool AsksClientsIn(SettingsReader reader) => reader.Text(ClientsPath) == "required";

    /// <summary>
    /// Returns null if TLS is not configured. Errors are recorded in the reader; the result is valid only if there are none.
    /// </summary>
    /// <param name="reader">The settings.</param>
    /// <param name="folder">The base directory for relative file names.</param>
    public static TlsSettings? Read(SettingsReader reader, string folder)
    {
        var asked = reader.Text(ClientsPath);
        if (asked is not ("none" or "optional" or "required"))
            reader.Mistake(ClientsPath, $"'{asked}' is not none, optional or required");
        if (!IsWanted(reader))
        {
            if (reader.Text(ClientAuthorityPath).Length > 0)
                reader.Mistake(ClientAuthorityPath, $"is set, but there is no TLS. Set {CertificatePath}, key and ca");
            if (asked is "optional" or "required")
                reader.Mistake(ClientsPath, $"is {asked}, but there is no TLS. Set {CertificatePath}, key and ca");
            return null;
        }
        var authorities = ReadAll(reader, AuthorityPath, folder);
        var own = ReadAll(reader, CertificatePath, folder);
        var keyFile = FileOf(reader, KeyPath, folder);
        var clientsAuthorities = reader.Text(ClientAuthorityPath).Length > 0
            ? ReadAll(reader, ClientAuthorityPath, folder)
            : null;
        if (own is null || keyFile is null || authorities is null || ReadKey(reader, keyFile, own[0]) is not { } certificate)
            return null;
        X509Certificate2Collection chain = [.. own.Skip(1)];
        Check(reader, certificate, chain, authorities);
        return new TlsSettings(certificate, chain, authorities, AsksClientsIn(reader))
        {
            ClientAuthorities = clientsAuthorities ?? authorities,
            HasClientAuthorities = clientsAuthorities is not null,
            AcceptsClients = asked == "optional",
            Files =
            [
                .. ((string[])[CertificatePath, KeyPath, AuthorityPath, ClientAuthorityPath]).Select(reader.Text)
                    .Where(name => name.Length > 0).Select(name => Path.Combine(folder, name)),
            ],
            ReadAgain = () =>
            {
                var again = reader.Restarted();
                var settings = Read(again, folder);
                again.ThrowIfAny();
                return settings!;
            },
            Warnings = [.. RightsOf(keyFile)],
        };
    }

    private static string? FileOf(SettingsReader reader, string path, string folder)
    {
        var name = reader.Text(path);
        if (name.Length > 0) return Path.Combine(folder, name);
        reader.Mistake(path, "is not set; TLS needs certificate, key and ca (kv cert makes them)");
        return null;
    }

    /// <summary>Returns all certificates of a PEM file, at least one; null after an error.</summary>
    private static X509Certificate2Collection? ReadAll(SettingsReader reader, string path, string folder)
    {
        if (FileOf(reader, path, folder) is not { } file) return null;
        try
        {
            var found = new X509Certificate2Collection();
            found.ImportFromPemFile(file);
            if (found.Count > 0) return found;
            reader.Mistake(path, $"{file} has no certificate. A PEM file has the line -----BEGIN CERTIFICATE-----");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException)
        {
            reader.Mistake(path, $"cannot be read ({problem.Message})");
        }
        return null;
    }

    /// <summary>Returns the certificate with its private key; null after an error.</summary>
    private static X509Certificate2? ReadKey(SettingsReader reader, string keyFile, X509Certificate2 certificate)
    {
        try
        {
            return SystemTls.Usable(
                X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), File.ReadAllText(keyFile)));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            reader.Mistake(KeyPath, $"cannot be read ({problem.Message})");
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException)
        {
            reader.Mistake(
                KeyPath,
                $"{keyFile} does not have the private key of {certificate.Subject}, "
                + $"as PEM and not encrypted ({problem.Message})");
        }
        return null;
    }

    /// <summary>Validates the node's own certificate, because other nodes would reject one that fails here.</summary>
    private static void Check(
        SettingsReader reader, X509Certificate2 certificate, X509Certificate2Collection between,
        X509Certificate2Collection authorities)
    {
        var now = ListenerRuntime.Machine.Time.GetUtcNow().LocalDateTime;
        var faults = new PresentedChain(certificate, between, now).FaultsUnder(authorities);
        if (faults == X509ChainStatusFlags.NoError) return;
        reader.Mistake(CertificatePath, faults.HasFlag(X509ChainStatusFlags.NotTimeValid)
            ? $"{certificate.Subject} or its authority has expired, or is not valid yet. "
                + $"It is valid from {certificate.NotBefore:u} to {certificate.NotAfter:u}"
            : $"{certificate.Subject} is signed by {certificate.Issuer}, which is not in {AuthorityPath} ({faults})");
    }

    private static IEnumerable<string> RightsOf(string keyFile)
    {
        if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(keyFile) & OthersRights) != 0)
            yield return $"other users of this machine can read or change the key in {keyFile}. "
                + $"They could pretend to be this node. Run: chmod 600 {keyFile}";
    }
}
