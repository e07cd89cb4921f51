using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.TestSupport.InProcess;

/// <summary>
/// A root certificate authority with an intermediate one that signs, and the files of their certificates. All of it
/// lives for one test.
/// </summary>
internal sealed class TestAuthority : IDisposable
{
    public const string ServerUse = "1.3.6.1.5.5.7.3.1", ClientUse = "1.3.6.1.5.5.7.3.2", Password = "secret";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-test-tls-");
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;
    private readonly X509Certificate2 _root, _between;
    private readonly Dictionary<string, X509Certificate2> _issuers = [];

    public TestAuthority(string name)
    {
        _root = Sign($"CN={name}", null, isAuthority: true, _now.AddYears(1));
        _between = Sign($"CN={name} below", _root, isAuthority: true, _now.AddMonths(6));
    }

    public X509Certificate2 Root => X509CertificateLoader.LoadCertificate(_root.RawData);

    public string Pem => _root.ExportCertificatePem();

    /// <summary>The address for which the certificates in PEM files are issued.</summary>
    public IPAddress Host { get; set; } = IPAddress.Loopback;

    public void Dispose()
    {
        _folder.Delete(recursive: true);
        _root.Dispose();
        _between.Dispose();
        foreach (var issuer in _issuers.Values) issuer.Dispose();
    }

    /// <summary>Returns remoting settings that present a certificate of this authority, and trust the authority.</summary>
    /// <param name="name">The certificate's name.</param>
    /// <param name="more">Additional settings in the <c>ssl</c> section.</param>
    /// <param name="trusts">Another authority to trust instead.</param>
    /// <param name="ends">The certificate's expiry. Its validity began a month ago.</param>
    /// <param name="signedByTheRoot">Whether the root signs it directly, so that its file has no other certificate.</param>
    /// <param name="uses">The certificate's extended key usages.</param>
    public string Settings(
        string name, string more = "", TestAuthority? trusts = null, DateTimeOffset? ends = null, bool signedByTheRoot = false,
        params string[] uses)
    {
        if (uses.Length == 0) uses = [ServerUse, ClientUse];
        using var own = Sign(
            $"CN={name}", signedByTheRoot ? _root : _between, isAuthority: false, ends ?? _now.AddDays(30), uses);
        X509Certificate2Collection all = [own, (trusts ?? this).Root];
        if (!signedByTheRoot) all.Add(X509CertificateLoader.LoadCertificate(_between.RawData));
        if (trusts is not null) all.Add(X509CertificateLoader.LoadCertificate(trusts._between.RawData));
        var file = FileOf(name);
        File.WriteAllBytes(file, all.Export(X509ContentType.Pkcs12, Password)!);
        return SettingsOf(file, more);
    }

    public string FileOf(string name) => Path.Combine(_folder.FullName, $"{name}.p12");

    /// <summary>Issues a certificate with its key, signed directly by the root.</summary>
    public X509Certificate2 Issue(string name) =>
        Sign($"CN={name}", _root, isAuthority: false, _now.AddDays(30), [ServerUse, ClientUse]);

    /// <summary>Writes NAME.pem, NAME.key and NAME.ca.pem. The root signs the certificate.</summary>
    public void Issue(string folder, string name, int endsInDays = 100, bool isClient = false) =>
        Write(folder, name, _root, endsInDays, isClient ? [ClientUse] : [ServerUse, ClientUse]);

    /// <summary>Writes the same files for a certificate with exactly these extended key usages, which may be none.</summary>
    /// <param name="folder">The folder of the files.</param>
    /// <param name="name">The certificate's name.</param>
    /// <param name="issuer">The name of the intermediate authority that signs it and follows it in its file; null for the
    /// root.</param>
    /// <param name="uses">The extended key usages.</param>
    public void IssueBy(string folder, string name, string? issuer, params string[] uses) =>
        Write(folder, name, issuer is null ? _root : Intermediate(issuer), endsInDays: 100, uses.Length == 0 ? null : uses);

    /// <summary>Returns the intermediate authority with this name, which the root signs at the first use.</summary>
    public X509Certificate2 Intermediate(string name)
    {
        if (!_issuers.TryGetValue(name, out var issuer))
            _issuers[name] = issuer = Sign($"CN={name}", _root, isAuthority: true, _now.AddMonths(6));
        return issuer;
    }

    /// <summary>Trusts this authority and no other.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.Add(_root);
        return policy;
    }

    public static string SettingsOf(string file, string more = "") => $$"""
        akka.remote.dot-netty.tcp {
          enable-ssl = on
          ssl { certificate { path = "{{file}}", password = "{{Password}}" }
            {{more}}
          }
        }
        """;

    private void Write(string folder, string name, X509Certificate2 issuer, int endsInDays, string[]? uses)
    {
        using var signed = Sign($"CN={name}", issuer, isAuthority: false, _now.AddDays(endsInDays), uses, Host);
        using var key = signed.GetECDsaPrivateKey()!;
        var path = Path.Combine(folder, name);
        var chain = issuer == _root ? "" : $"\n{issuer.ExportCertificatePem()}";
        File.WriteAllText($"{path}.pem", signed.ExportCertificatePem() + chain);
        File.WriteAllText($"{path}.ca.pem", Pem);
        File.WriteAllText($"{path}.key", key.ExportPkcs8PrivateKeyPem());
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode($"{path}.key", UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private X509Certificate2 Sign(
        string subject, X509Certificate2? by, bool isAuthority, DateTimeOffset ends, string[]? uses = null,
        IPAddress? address = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        if (uses is not null)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. uses.Select(use => new Oid(use))], false));
        var names = new SubjectAlternativeNameBuilder();
        if (address is null) names.AddDnsName("localhost");
        else names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        if (by is null) return request.CreateSelfSigned(_now.AddMonths(-2), ends);
        using var signed = request.Create(by, _now.AddMonths(-1), ends, RandomNumberGenerator.GetBytes(12));
        return signed.CopyWithPrivateKey(key);
    }
}
