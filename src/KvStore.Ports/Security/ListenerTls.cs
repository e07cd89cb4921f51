using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using KvStore.Node.Accounts;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace KvStore.Ports.Security;

/// <summary>
/// The TLS handshake of the listeners. It reloads changed certificate files, and closes the connections of client certificates
/// that are revoked or whose authority is removed. Owner: the listener host. Thread-safe.
/// </summary>
internal sealed class ListenerTls : IDisposable
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    private readonly Authenticator _accounts;
    private readonly AuthorityHistory _history;
    private readonly ILoggingAdapter _log;
    private readonly TrustedConnections _trusted;
    private volatile State _state;

    public ListenerTls(TlsSettings settings, Authenticator accounts, AuthorityHistory history, ILoggingAdapter log)
    {
        _state = new State(settings);
        _accounts = accounts;
        _history = history;
        _log = log;
        history.Admit(_state.Keys);
        _trusted = new TrustedConnections(
            (peer, _) => _state.Keys.IsClient(peer),
            (certificate, reason) => log.Info("Closing the client connections of {0}: {1}", certificate.Subject, reason));
        accounts.Changed += OnAccountsChanged;
        OnAccountsChanged();
        Watch = new WatchedFiles(
            settings.Files, Reload, problem => log.Warning("The listeners keep their previous certificates. {0}", problem));
    }

    /// <summary>The certificates in use.</summary>
    public TlsSettings Settings => _state.Settings;

    public WatchedFiles Watch { get; }

    public void Secure(ListenOptions listen)
    {
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            HandshakeTimeout = HandshakeTimeout,
            OnConnection = context => ValueTask.FromResult(OptionsFor(context.Connection)),
        });
        listen.Use(next => async connection =>
        {
            using var trust = connection.Features.Get<Client>() is { } client
                ? _trusted.Add(client.Chain, PeerKind.Application, client.Version, connection.Abort)
                : null;
            await next(connection);
        });
    }

    /// <summary>Returns the handshake's options for a port whose clients log in only with passwords.</summary>
    public SslServerAuthenticationOptions OptionsWithoutClientCertificate() =>
        new() { ServerCertificateContext = _state.Keys.Presented, EnabledSslProtocols = SystemTls.Versions };

    public void Dispose()
    {
        _accounts.Changed -= OnAccountsChanged;
        Watch.Dispose();
    }

    private SslServerAuthenticationOptions OptionsFor(ConnectionContext connection)
    {
        var version = _trusted.Version;
        var (settings, keys) = _state;
        var asks = settings.AsksClients || settings.AcceptsClients;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = keys.Presented,
            EnabledSslProtocols = SystemTls.Versions,
            ClientCertificateRequired = asks,
            // A resumed session would not present the client's chain again.
            AllowTlsResume = !asks,
            CertificateChainPolicy = PresentedChain.PolicyOf(keys.ClientAuthorities, [], PresentedChain.ClientUse),
            RemoteCertificateValidationCallback = asks ? IsTrusted : null,
        };

        bool IsTrusted(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            if (certificate is not X509Certificate2 shown) return !settings.AsksClients;
            var presented = PresentedChain.Of(shown, chain);
            var problem = !keys.IsClient(presented) ? "is not trusted"
                : _trusted.IsRevoked(presented) ? "is revoked"
                : null;
            if (problem is null) connection.Features.Set(new Client(presented, version));
            else
                _accounts.Audit.RecordFailedLogin(
                    new Caller(new LoginPort("tls", ""), connection.RemoteEndPoint), AuditEntry.UnknownAccount,
                    $"the certificate {shown.Subject} {problem}");
            return problem is null;
        }
    }

    private void OnAccountsChanged() => _ = _trusted.OnRevocations(_accounts.IsRevoked);

    private string? Reload()
    {
        try
        {
            var next = new State(Settings.ReadAgain());
            if (next.Keys.IsSameAs(_state.Keys)) return null;
            if (next.Keys.WhyTooWideAfter(_state.Keys.ChainOnlyAuthorities) is { } tooWide) return tooWide;
            _state = next;
            _history.Record(next.Keys);
            _log.Info("The listeners have reloaded their certificates. Their own is: {0}", next.Keys.Description);
            foreach (var warning in next.Settings.Warnings) _log.Warning("{0}", warning);
            _ = _trusted.OnAuthorities();
            return null;
        }
        catch (SettingsException problem)
        {
            return string.Join(". ", problem.Mistakes);
        }
    }

    private sealed record State(TlsSettings Settings, TlsKeys Keys)
    {
        public State(TlsSettings settings)
            : this(settings, new TlsKeys(
                settings.Certificate, settings.Chain, settings.Authorities,
                settings.HasClientAuthorities ? settings.ClientAuthorities : null))
        {
        }
    }

    private sealed record Client(PresentedChain Chain, int Version);
}
