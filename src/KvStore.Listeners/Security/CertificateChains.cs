using System.Security.Cryptography.X509Certificates;

namespace KvStore.Listeners.Security;

/// <summary>Validates certificates against the cluster's own authorities. The machine's trust store is ignored.</summary>
internal static class CertificateChains
{
    private const string ClientUse = "1.3.6.1.5.5.7.3.2";

    /// <summary>Returns a chain builder that trusts only these authorities and makes no network requests.</summary>
    public static X509Chain To(X509Certificate2Collection authorities, X509Certificate2Collection? between = null)
    {
        var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        if (between is not null) chain.ChainPolicy.ExtraStore.AddRange(between);
        return chain;
    }

    /// <summary>Whether the certificate is valid for client authentication under these authorities.</summary>
    public static bool IsClient(X509Certificate2 certificate, X509Chain? presented, X509Certificate2Collection authorities)
    {
        using var chain = To(authorities, presented?.ChainPolicy.ExtraStore);
        chain.ChainPolicy.ApplicationPolicy.Add(new System.Security.Cryptography.Oid(ClientUse));
        return chain.Build(certificate);
    }
}
