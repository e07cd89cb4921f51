using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transport.Tls;

/// <summary>
/// A system's certificate and the authorities that it trusts. The machine's trust store is not used. Immutable.
/// </summary>
internal sealed class TlsKeys
{
    private static readonly Oid[] NodeUses = [PresentedChain.ServerUse, PresentedChain.ClientUse];

    private readonly TrustedIssuers _nodeIssuers;
    private readonly TrustedIssuers _listedIssuers;
    private readonly TrustedIssuers _clientIssuers;

    /// <param name="own">The certificate, with its private key; null for an application that has none.</param>
    /// <param name="between">The intermediate authorities that are presented with it.</param>
    /// <param name="authorities">The cluster's authorities.</param>
    /// <param name="clientAuthorities">The authorities of the clients' certificates; null for the cluster's.</param>
    public TlsKeys(
        X509Certificate2? own, X509Certificate2Collection between, X509Certificate2Collection authorities,
        X509Certificate2Collection? clientAuthorities)
    {
        Own = own;
        Between = between;
        Authorities = authorities;
        ClientAuthorities = clientAuthorities ?? authorities;
        Presented = own is null ? null : SslStreamCertificateContext.Create(own, between, offline: true);
        _listedIssuers = new TrustedIssuers(authorities);
        _nodeIssuers = new TrustedIssuers(authorities, OwnChain);
        _clientIssuers = clientAuthorities is null ? _nodeIssuers : new TrustedIssuers(clientAuthorities);
    }

    public X509Certificate2? Own { get; }

    public X509Certificate2Collection Between { get; }

    public X509Certificate2Collection Authorities { get; }

    public X509Certificate2Collection ClientAuthorities { get; }

    /// <summary>What a handshake presents; null without a certificate.</summary>
    public SslStreamCertificateContext? Presented { get; }

    /// <summary>A description of the certificate, for messages.</summary>
    public string Description => Own is null ? "none" : $"{Own.Subject}, signed by {Own.Issuer}";

    /// <summary>Whether the certificate is valid now, and leads to one of the authorities.</summary>
    public bool TrustsItself => OwnChain?.IsValidUnder(Authorities) == true;

    /// <summary>Whether the certificate has the key usages of a node.</summary>
    public bool HasNodeUses => OwnChain is { } own && ListsNodeUses(own);

    /// <summary>The hashed keys of the authorities that a node lists only to complete chains.</summary>
    public IReadOnlyList<string> ChainOnlyAuthorities => HasNodeUses ? _nodeIssuers.ChainOnlyKeys : [];

    private PresentedChain? OwnChain => Own is null ? null : new PresentedChain(Own, Between, DateTime.Now);

    public static bool ListsNodeUses(PresentedChain peer) => peer.Lists(NodeUses);

    /// <summary>Returns whether a peer is another node: it has both key usages, from an issuer of the cluster's nodes.</summary>
    public bool IsFellowNode(PresentedChain peer) => ListsNodeUses(peer) && _nodeIssuers.HaveSigned(peer, NodeUses);

    /// <summary>Returns whether an application may connect to a peer. Only its CA file tells it the nodes' issuer.</summary>
    public bool IsNodeForApplications(PresentedChain peer) => ListsNodeUses(peer) && _listedIssuers.AreAbove(peer, NodeUses);

    /// <summary>Returns the certificate and its issuers as another node finds them; null without a certificate.</summary>
    public PresentedChain? CompleteChain() =>
        OwnChain is { } own ? own with { Issuers = [.. own.IssuersUnder(Authorities)] } : null;

    public bool IsClient(PresentedChain peer) => _clientIssuers.AreAbove(peer, PresentedChain.ClientUse);

    /// <summary>
    /// Returns why these files must not replace earlier ones, or null. A root whose intermediate authority is removed from the CA
    /// file would become an issuer, and any certificate that an organization's root has signed could then pose as a node.
    /// </summary>
    /// <param name="earlier">The <see cref="ChainOnlyAuthorities"/> of the earlier files.</param>
    public string? WhyTooWideAfter(IReadOnlyList<string> earlier)
    {
        var promoted = _nodeIssuers.FindAmong(earlier);
        if (promoted is null || promoted.Subject == Own?.Issuer) return null;
        return $"The CA file lists {promoted.Subject} without an intermediate CA below it, so the cluster would trust everything "
            + "that it signs. Remove it from the file too, or list its intermediate CA.";
    }

    public bool IsSameAs(TlsKeys other) =>
        Own?.Thumbprint == other.Own?.Thumbprint && AreSame(Between, other.Between) && AreSame(Authorities, other.Authorities)
        && AreSame(ClientAuthorities, other.ClientAuthorities);

    private static bool AreSame(X509Certificate2Collection one, X509Certificate2Collection other) =>
        one.Select(certificate => certificate.Thumbprint).SequenceEqual(other.Select(certificate => certificate.Thumbprint));
}
