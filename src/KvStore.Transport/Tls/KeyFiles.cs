using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace KvStore.Transport.Tls;

/// <summary>
/// The files that section <c>ssl</c> names: PEM files under <c>pem</c> if it has <c>ca</c>, and otherwise Akka.NET's PKCS #12
/// file.
/// </summary>
internal sealed class KeyFiles(Config ssl)
{
    private const string Section = "akka.remote.dot-netty.tcp.ssl", Bundle = "certificate.path";
    private const string Certificate = "pem.certificate", Key = "pem.key";
    private const string Authority = "pem.ca", ClientAuthority = "pem.client-ca";

    public IReadOnlyList<string> Paths =>
        [.. (IsSet(Authority) ? [Certificate, Key, Authority, ClientAuthority] : (string[])[Bundle]).Where(IsSet).Select(PathOf)];

    /// <exception cref="ConfigurationException">A file is missing or unusable.</exception>
    public TlsKeys Read() => IsSet(Authority) ? ReadPem() : ReadBundle();

    private static bool IsUnusable(Exception problem) =>
        problem is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException;

    private bool IsSet(string setting) => !string.IsNullOrWhiteSpace(ssl.GetString(setting));

    private string PathOf(string setting) => ssl.GetString(setting);

    private ConfigurationException Unusable(string setting, string problem, Exception? cause = null) =>
        new($"{Section}.{setting} = '{PathOf(setting)}' {problem}.", cause);

    /// <summary>Every self-signed certificate in the file is a root authority, even this system's own.</summary>
    private TlsKeys ReadBundle()
    {
        if (!IsSet(Bundle))
            throw new ConfigurationException($"{Section}.{Bundle} is empty, and enable-ssl is on. Name a PKCS #12 file.");
        X509Certificate2Collection all;
        try
        {
            all = X509CertificateLoader.LoadPkcs12CollectionFromFile(PathOf(Bundle), ssl.GetString("certificate.password"));
        }
        catch (Exception problem) when (IsUnusable(problem))
        {
            throw Unusable(
                Bundle, $"cannot be read as a PKCS #12 file with the configured password ({problem.Message})", problem);
        }
        var own = all.FirstOrDefault(certificate => certificate.HasPrivateKey)
            ?? throw Unusable(Bundle, "has no certificate with its private key, so this system cannot present one");
        var isRoot = all.ToLookup(TrustedIssuers.IsSelfSigned);
        if (!isRoot[true].Any() && !ssl.GetBoolean("suppress-validation"))
            throw new ConfigurationException(
                $"'{PathOf(Bundle)}' has no CA certificate besides {own.Subject}, so no peer can be trusted: the machine's trust "
                + "store is not used. Add the cluster's CA certificate to the file.");
        X509Certificate2Collection between = [.. isRoot[false].Where(certificate => certificate != own)];
        return new TlsKeys(own, between, [.. isRoot[true], .. between], clientAuthorities: null);
    }

    private TlsKeys ReadPem()
    {
        var authorities = ReadAll(Authority);
        var clientAuthorities = IsSet(ClientAuthority) ? ReadAll(ClientAuthority) : null;
        if (!IsSet(Certificate)) return new TlsKeys(null, [], authorities, clientAuthorities);
        var chain = ReadAll(Certificate);
        var keySetting = IsSet(Key) ? Key : Certificate;
        try
        {
            var own = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), File.ReadAllText(PathOf(keySetting)));
            return new TlsKeys(SystemTls.Usable(own), [.. chain.Skip(1)], authorities, clientAuthorities);
        }
        catch (Exception problem) when (IsUnusable(problem))
        {
            throw Unusable(
                keySetting, $"does not have the private key of {chain[0].Subject}, as unencrypted PEM ({problem.Message})",
                problem);
        }
    }

    private X509Certificate2Collection ReadAll(string setting)
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPemFile(PathOf(setting));
        }
        catch (Exception problem) when (IsUnusable(problem))
        {
            throw Unusable(setting, $"cannot be read ({problem.Message})", problem);
        }
        return found.Count > 0
            ? found
            : throw Unusable(setting, "has no certificate. A PEM file has the line -----BEGIN CERTIFICATE-----");
    }
}
