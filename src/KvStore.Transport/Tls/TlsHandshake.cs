using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Akka.Event;

namespace KvStore.Transport.Tls;

/// <summary>
/// Performs the TLS handshake: version 1.3, or 1.2 if the peer lacks 1.3. Session resumption is disabled, so every connection
/// presents its certificates again. Changed files take effect without a restart. Owner: the transport. Thread-safe.
/// </summary>
internal sealed class TlsHandshake : IDisposable
{
    /// <summary>Marks the actor system that a client has created for itself. It is not a setting for users.</summary>
    public const string ApplicationSetting = "is-application";

    private readonly KeyFiles _files;
    private readonly ILoggingAdapter _log;
    private readonly CancellationTokenSource _stopping = new();
    private volatile TlsRules _rules;
    private volatile bool _admitsApplications;

    /// <param name="ssl">Section <c>akka.remote.dot-netty.tcp.ssl</c>.</param>
    /// <param name="log">The transport's log.</param>
    /// <exception cref="ConfigurationException">There is no certificate to present, or no authority to trust.</exception>
    public TlsHandshake(Config ssl, ILoggingAdapter log)
    {
        foreach (var key in (string[])["use-thumbprint-over-file", "common-name"])
            if (ssl.GetString($"certificate.{key}") is { Length: > 0 } value and not ("false" or "off" or "no"))
                throw new ConfigurationException(
                    $"akka.remote.dot-netty.tcp.ssl.certificate.{key} = {value} asks for a certificate of the machine's store, "
                    + "which this transport does not use: specify a PKCS #12 file in certificate.path. "
                    + "Remoting was not started.");
        _files = new KeyFiles(ssl);
        _log = log;
        try
        {
            _rules = new TlsRules(
                _files.Read(), ssl.GetBoolean("require-mutual-authentication", true), ssl.GetBoolean("suppress-validation"),
                ssl.GetBoolean("validate-certificate-hostname"))
            {
                IsApplication = ssl.GetBoolean(ApplicationSetting),
            };
        }
        catch (ConfigurationException problem)
        {
            throw new ConfigurationException($"{problem.Message} Remoting was not started.", problem.InnerException);
        }
        Trusted = new TrustedConnections(
            (peer, kind) => _rules.Trusts(peer, kind),
            (certificate, reason) => log.Info("Closing the connections of {0}: {1}", certificate.Subject, reason));
        Watch = new WatchedFiles(
            _files.Paths, Reload, problem => log.Warning("{0} Remoting keeps its previous certificates.", problem));
    }

    public event Action<TlsKeys>? Reloaded;

    public TlsKeys Keys => _rules.Keys;

    /// <summary>A description of this system's certificate, for messages.</summary>
    public string Own => _rules.Keys.Description;

    /// <inheritdoc cref="TlsRules.WhyNoNode"/>
    public string? WhyNoNode => _rules.WhyNoNode;

    public TrustedConnections Trusted { get; }

    public WatchedFiles Watch { get; }

    /// <summary>
    /// Whether inbound peers without a node certificate are accepted, as <see cref="PeerKind.Application"/>. Set it only when the
    /// layers above restrict such peers.
    /// </summary>
    public bool AdmitsApplications
    {
        get => _admitsApplications;
        set => _admitsApplications = value;
    }

    /// <exception cref="PeerRefusedException">The client's certificate was rejected.</exception>
    public Task<SslStream> Accept(Stream stream, CancellationToken token)
    {
        var version = Trusted.Version;
        var rules = _rules;
        var trust = new PeerTrust(rules, connectedHost: null, AdmitsApplications, Trusted.IsRevoked);
        var certificate = rules.Keys.Presented ?? throw new PeerRefusedException("this system has no certificate to present");
        var tls = new VerifiedStream(stream);
        return Shake(tls, trust, version, tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = certificate,
            ClientCertificateRequired = rules.IsMutual,
            EnabledSslProtocols = SystemTls.Versions,
            AllowTlsResume = false,
            CertificateChainPolicy = PolicyOf(rules),
            RemoteCertificateValidationCallback = rules.IsMutual ? trust.IsTrusted : null,
        }, token));
    }

    /// <exception cref="PeerRefusedException">The server's certificate was rejected.</exception>
    public Task<SslStream> OpenConnection(Stream stream, string host, CancellationToken token)
    {
        var version = Trusted.Version;
        var rules = _rules;
        var trust = new PeerTrust(rules, host, admitsApplications: false, Trusted.IsRevoked);
        var tls = new VerifiedStream(stream);
        return Shake(tls, trust, version, tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = rules.IsMutual ? rules.Keys.Presented : null,
            EnabledSslProtocols = SystemTls.Versions,
            AllowTlsResume = false,
            CertificateChainPolicy = PolicyOf(rules),
            RemoteCertificateValidationCallback = trust.IsTrusted,
        }, token));
    }

    public void Dispose()
    {
        Watch.Dispose();
        _stopping.Cancel();
    }

    private static X509ChainPolicy PolicyOf(TlsRules rules) =>
        PresentedChain.PolicyOf(rules.Keys.Authorities, rules.Keys.Between, rules.NodeUses);

    private string? Reload()
    {
        try
        {
            var keys = _files.Read();
            if (keys.IsSameAs(_rules.Keys)) return null;
            if (!keys.TrustsItself && _rules.Keys.TrustsItself)
                return $"The certificate {keys.Description}, is not valid now, or its authority is not among the trusted ones.";
            if (keys.WhyTooWideAfter(_rules.Keys.ChainOnlyAuthorities) is { } tooWide) return tooWide;
            var next = _rules with { Keys = keys };
            var mayHostNode = !_rules.IsApplication && _rules.WhyNoNode is null;
            if (mayHostNode && next.WhyNoNode is { } unfit) return unfit;
            var isRenewed = keys.Own?.Thumbprint != _rules.Keys.Own?.Thumbprint;
            _rules = next;
            Reloaded?.Invoke(keys);
            _log.Info("Remoting has reloaded its certificates. Its own is: {0}", keys.Description);
            _ = Trusted.OnAuthorities();
            if (isRenewed) _ = Reconnect();
            return null;
        }
        catch (ConfigurationException problem)
        {
            return problem.Message;
        }
    }

    private async Task Reconnect()
    {
        await Trusted.OnRenewal(_stopping.Token).ConfigureAwait(false);
        _log.Info("No connection to a node uses this system's previous certificate any more");
    }

    private async Task<SslStream> Shake(VerifiedStream tls, PeerTrust trust, int version, Task handshake)
    {
        try
        {
            await handshake.ConfigureAwait(false);
            tls.Peer = new PeerCredentials(trust.Kind, trust.Presented?.Leaf) { Chain = trust.Presented };
            if (trust.Presented is { } peer)
                tls.Register = (close, drain) => Trusted.Add(peer, trust.Kind, version, close, drain);
            return tls;
        }
        catch (Exception problem)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            if (trust.Refusal is { } reason) throw new PeerRefusedException(reason, problem);
            throw;
        }
    }
}

/// <summary>A TLS stream that knows what its handshake has proved. Owner: the channel.</summary>
internal sealed class VerifiedStream(Stream inner) : SslStream(inner)
{
    public PeerCredentials Peer { get; set; } = PeerCredentials.Unverified;

    /// <summary>
    /// Registers the connection with <see cref="TrustedConnections"/>, given the actions that close and drain it. Null if the
    /// peer has no certificate.
    /// </summary>
    public Func<Action, Func<Task>, IDisposable>? Register { get; set; }
}
