using System.Security.Cryptography;

namespace KvStore.Transport.Tls;

/// <summary>
/// The requirements for a peer's certificate, including whether it needs one. Immutable.
/// <para>Invariant: with mutual authentication a node is both client and server. Its certificate must list both key
/// usages and come from the nodes' issuer, so that no certificate made for another purpose can act as a node.</para>
/// </summary>
/// <param name="Keys">The trusted authorities.</param>
/// <param name="IsMutual">Whether clients must present certificates too (<c>require-mutual-authentication</c>).</param>
/// <param name="TrustsAnyPeer">Whether chain errors are ignored (<c>suppress-validation</c>).</param>
/// <param name="ChecksNames">Whether the server's certificate must name the target host
/// (<c>validate-certificate-hostname</c>).</param>
internal sealed record TlsRules(TlsKeys Keys, bool IsMutual, bool TrustsAnyPeer, bool ChecksNames)
{
    /// <summary>If a policy names no key usage, .NET checks only the usage for the current direction.</summary>
    public Oid[] NodeUses => IsMutual ? [PresentedChain.ServerUse, PresentedChain.ClientUse] : [PresentedChain.ServerUse];

    /// <summary>Whether the system only runs a client, so that its own certificate says nothing about the nodes'.</summary>
    public bool IsApplication { get; init; }

    /// <summary>Why other nodes would not accept this system as a node, or null.</summary>
    public string? WhyNoNode => IsMutual && !TrustsAnyPeer && !Keys.HasNodeUses
        ? $"The certificate {Keys.Description}, does not list the extended key usages serverAuth and clientAuth, so other nodes "
            + "would not accept it. Issue one that lists both, for example with kv cert node."
        : null;

    public bool Trusts(PresentedChain peer, PeerKind kind) => kind == PeerKind.Node ? IsNode(peer) : Keys.IsClient(peer);

    private bool IsNode(PresentedChain peer)
    {
        if (!IsMutual) return peer.IsValidUnder(Keys.Authorities, NodeUses);
        return Keys.HasNodeUses && !IsApplication ? Keys.IsFellowNode(peer) : Keys.IsNodeForApplications(peer);
    }
}
