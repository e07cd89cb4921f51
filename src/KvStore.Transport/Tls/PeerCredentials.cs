using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transport.Tls;

/// <summary>What the TLS handshake has proved about the other end of a connection.</summary>
/// <param name="Kind">What the peer is trusted as.</param>
/// <param name="Certificate">Its validated certificate; null if it presented none.</param>
internal sealed record PeerCredentials(PeerKind Kind, X509Certificate2? Certificate = null)
{
    public static readonly PeerCredentials Unverified = new(PeerKind.Unverified);

    /// <summary>The certificate with its issuers; null if it presented none.</summary>
    public PresentedChain? Chain { get; init; }
}

/// <summary>What a peer is trusted as.</summary>
internal enum PeerKind : byte
{
    /// <summary>The transport validates no certificates, so it cannot tell nodes from applications.</summary>
    Unverified,

    /// <summary>It has a certificate from the nodes' issuer that lists the key usages of both servers and clients.</summary>
    Node,

    /// <summary>It has a client certificate, or none. It must log in, and may send only a client's requests.</summary>
    Application,
}
