using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Cli.LocalCluster;
using KvStore.Transport.Tls;

namespace KvStore.Cli.Nodes;

/// <summary>
/// The TLS settings and credentials with which kv connects to a cluster. For a local cluster, kv up creates them. Otherwise they
/// come from the environment (KV_CA, KV_CERT with KV_KEY, KV_P12, KV_USER, KV_PASSWORD).
/// </summary>
internal sealed record ClientCredentials
{
    public static ClientCredentials None => new();

    /// <summary>
    /// The response size limit. It exceeds any node's response, and protects against a server that is not a node.
    /// </summary>
    private const int MaxOfAnswer = 64 * 1024 * 1024;

    /// <summary>Whether the HTTP port uses TLS.</summary>
    public bool IsTls { get; init; }

    /// <summary>The PEM file of the CA that signed the server's certificate, or null to use the system's trust store.</summary>
    public string? Ca { get; init; } = Variable("KV_CA");

    /// <summary>The PEM file of the client certificate. Its private key is in <see cref="Key"/>.</summary>
    public string? Certificate { get; init; } = Variable("KV_CERT");

    public string? Key { get; init; } = Variable("KV_KEY");

    /// <summary>The PKCS #12 file of a node certificate, which the remoting port accepts without a login.</summary>
    public string? Bundle { get; init; } = Variable("KV_P12");

    /// <summary>The account, or null for <c>default</c>.</summary>
    public string? User { get; init; } = Variable("KV_USER");

    /// <summary>The password of the account, or of the HTTP port.</summary>
    public string? Password { get; init; } = PasswordIn("KV_PASSWORD");

    /// <summary>The cluster or node for which requests are meant.</summary>
    public Addressee Addressee { get; init; } = Addressee.Anyone;

    public string Scheme => IsTls ? "https" : "http";

    private string[] TlsFiles => [.. new[] { Ca, Certificate, Key }.OfType<string>()];

    /// <summary>Returns the password in a variable, without the line break with which a Kubernetes Secret often ends.</summary>
    public static string? PasswordIn(string variable) => Variable(variable)?.TrimEnd('\r', '\n');

    public override string ToString() => $"the credentials of {User ?? "default"}";

    /// <summary>Returns these credentials for one node of a local cluster.</summary>
    public ClientCredentials For(ClusterDirectory directory, LocalNode node) =>
        this with { Addressee = Addressee with { Node = node.Id, Directory = directory } };

    /// <exception cref="CliException">A certificate or key file cannot be read, or the user has no password.</exception>
    public HttpClient NewClient(string place, TimeSpan timeout)
    {
        if (User is not null && Password is null)
            throw new CliException(
                ExitCode.Usage,
                "KV_USER is set, and KV_PASSWORD is not; nothing was done. Set it, or unset KV_USER to log in with KV_CERT.");
        var client = new HttpClient(IsTls ? new ReloadingTlsHandler(TlsFiles, NewTlsOptions) : new SocketsHttpHandler())
        {
            BaseAddress = new Uri($"{Scheme}://{place}"),
            Timeout = timeout,
            MaxResponseContentBufferSize = MaxOfAnswer,
        };
        Addressee.AddTo(client.DefaultRequestHeaders);
        if (Password is not null)
            client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User ?? "default"}:{Password}")));
        return client;
    }

    /// <exception cref="CliException">A certificate or key file cannot be read.</exception>
    public SslClientAuthenticationOptions NewTlsOptions()
    {
        try
        {
            var options = new SslClientAuthenticationOptions();
            Secure(options);
            return options;
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new CliException(
                ExitCode.Usage,
                $"a certificate cannot be read ({problem.Message}); nothing was done. See KV_CA, KV_CERT and KV_KEY.");
        }
    }

    private void Secure(SslClientAuthenticationOptions options)
    {
        if (Certificate is not null)
        {
            var own = SystemTls.Usable(X509Certificate2.CreateFromPemFile(Certificate, Key));
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(Certificate);
            options.ClientCertificateContext = SslStreamCertificateContext.Create(own, [.. chain.Skip(1)], offline: true);
        }
        if (Ca is null) return;
        var roots = new X509Certificate2Collection();
        roots.ImportFromPemFile(Ca);
        options.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        options.CertificateChainPolicy.CustomTrustStore.AddRange(roots);
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
