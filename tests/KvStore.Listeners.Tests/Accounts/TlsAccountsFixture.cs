using System.Security.Cryptography.X509Certificates;
using KvStore.Client;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The node of <see cref="AccountsFixture"/> with TLS, and the files that its clients need.</summary>
public sealed class TlsAccountsFixture : AccountsFixture
{
    public const int MaxStrangers = 8;

    public TlsAccountsFixture()
    {
        UsesTls = true;
        Settings = [$"akka.remote.dot-netty.tcp.max-strangers={MaxStrangers}"];
    }

    public string AuthorityFile => Path.Combine(Folder, "node.ca.pem");

    public KvClientOptions WithoutLogin => new()
    {
        AuthorityFile = AuthorityFile,
        ConnectTimeout = WireConnection.Timeout,
        RequestTimeout = WireConnection.Timeout,
    };

    public KvClientOptions WithPassword(string account) => WithoutLogin with { User = account, Password = PasswordOf(account) };

    /// <summary>Issues a client certificate with this name.</summary>
    public KvClientOptions WithCertificate(string name)
    {
        Authority.Issue(Folder, name, isClient: true);
        var path = Path.Combine(Folder, name);
        return WithoutLogin with { CertificateFile = $"{path}.pem", KeyFile = $"{path}.key" };
    }

    /// <summary>Returns the path of a PKCS #12 file with an issued certificate, its key and the authority.</summary>
    public string BundleOf(string name)
    {
        var path = Path.Combine(Folder, name);
        X509Certificate2Collection all =
            [X509Certificate2.CreateFromPemFile($"{path}.pem", $"{path}.key"), X509Certificate2.CreateFromPem(Authority.Pem)];
        File.WriteAllBytes($"{path}.p12", all.Export(X509ContentType.Pkcs12, password: "")!);
        return $"{path}.p12";
    }

    public Task<KvClient> Connect(KvClientOptions options) => KvClient.ConnectAsync([$"127.0.0.1:{RemotingPort}"], options);
}
