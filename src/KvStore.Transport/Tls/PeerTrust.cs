using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transport.Tls;

/// <summary>
/// Validates one peer's certificate, using the chain that .NET has built under our policy, and records the reason for a
/// rejection. Owner: one handshake.
/// </summary>
/// <param name="rules">The requirements for a certificate.</param>
/// <param name="connectedHost">The target host of an outbound connection; null for an inbound one.</param>
/// <param name="admitsApplications">Whether a peer with a client certificate, or with none, is accepted as an
/// application.</param>
/// <param name="isRevoked">Returns whether a chain has a revoked certificate.</param>
internal sealed class PeerTrust(
    TlsRules rules, string? connectedHost, bool admitsApplications, Func<PresentedChain, bool> isRevoked)
{
    /// <summary>The reason for the rejection, or null if there was none.</summary>
    public string? Refusal { get; private set; }

    public PeerKind Kind { get; private set; }

    /// <summary>The peer's validated certificate, if any.</summary>
    public PresentedChain? Presented { get; private set; }

    /// <summary>Validates the certificate. The signature matches <c>RemoteCertificateValidationCallback</c>.</summary>
    public bool IsTrusted(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is X509Certificate2 shown) Refusal = Judge(shown, chain, errors);
        else if (admitsApplications && !rules.TrustsAnyPeer) Kind = PeerKind.Application;
        else Refusal = "it presented no certificate";
        return Refusal is null;
    }

    private string? Judge(X509Certificate2 shown, X509Chain? chain, SslPolicyErrors errors)
    {
        var name = $"its certificate {shown.Subject}, signed by {shown.Issuer},";
        if (!rules.TrustsAnyPeer)
        {
            Presented = PresentedChain.Of(shown, chain);
            Kind = rules.Trusts(Presented, PeerKind.Node) ? PeerKind.Node : PeerKind.Application;
            if (Kind == PeerKind.Application && !(admitsApplications && rules.Trusts(Presented, Kind)))
                return $"{name} {FaultOf(Presented, chain)}";
            if (isRevoked(Presented)) return $"{name} has been revoked";
        }
        if (connectedHost is null || !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)) return null;
        if (rules.ChecksNames) return $"{name} is not for {connectedHost}";

        // An application that knows only a shared root would otherwise send its password to any server of the organization.
        var isIssuerUnknown = rules.IsMutual && Presented is { } peer && !rules.Keys.IsFellowNode(peer);
        return isIssuerUnknown ? $"{name} is not for {connectedHost}. If it is a node, add its issuer to the CA file" : null;
    }

    private string FaultOf(PresentedChain peer, X509Chain? chain)
    {
        var shown = peer.Leaf;
        var faults = (chain?.ChainStatus ?? []).Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
        if ((faults & (X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)) != 0)
            return "does not lead to a trusted authority";
        if (faults.HasFlag(X509ChainStatusFlags.NotTimeValid))
            return $"is expired or not yet valid ({shown.NotBefore:u} to {shown.NotAfter:u}), or one of its issuers is";
        if (admitsApplications && peer.IsValidUnder(rules.Keys.ClientAuthorities, PresentedChain.ClientUse))
            return "is from an issuer that this cluster does not trust. To trust it for clients, set client-ca";
        if (faults.HasFlag(X509ChainStatusFlags.NotValidForUsage) || !TlsKeys.ListsNodeUses(peer))
            return "is not valid for both client and server authentication";
        return faults == X509ChainStatusFlags.NoError
            ? "is not from the issuer of the nodes. To trust its issuer for nodes, add that to the CA file"
            : $"is not valid ({faults})";
    }
}
