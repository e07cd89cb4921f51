using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transport.Tls;

/// <summary>A certificate and its issuers, kept so that they can be validated again when the trust changes. Immutable.</summary>
/// <param name="Leaf">The holder's own certificate.</param>
/// <param name="Issuers">The authorities that came with it, or that its chain was built from. None is trusted for that.</param>
/// <param name="At">When it was presented. It is always validated as of then: expiry does not end a connection.</param>
internal sealed record PresentedChain(X509Certificate2 Leaf, X509Certificate2Collection Issuers, DateTime At)
{
    public static readonly Oid ServerUse = new("1.3.6.1.5.5.7.3.1"), ClientUse = new("1.3.6.1.5.5.7.3.2");

    /// <summary>Copies the certificates of a handshake, which .NET disposes after the validation callback.</summary>
    public static PresentedChain Of(X509Certificate2 leaf, X509Chain? built) =>
        new(Copy(leaf), [.. built is null ? [] : IssuersIn(built)], DateTime.Now);

    /// <summary>Returns a policy that trusts only these authorities, and makes no network requests.</summary>
    public static X509ChainPolicy PolicyOf(
        X509Certificate2Collection authorities, X509Certificate2Collection between, params Oid[] uses)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        policy.ExtraStore.AddRange(between);
        foreach (var use in uses) policy.ApplicationPolicy.Add(use);
        return policy;
    }

    /// <summary>Returns why the certificate is not valid under these authorities for these uses; none if it is.</summary>
    public X509ChainStatusFlags FaultsUnder(X509Certificate2Collection authorities, params Oid[] uses)
    {
        using var chain = NewChain(authorities, uses);
        if (chain.Build(Leaf)) return X509ChainStatusFlags.NoError;
        var faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
        return faults == X509ChainStatusFlags.NoError ? X509ChainStatusFlags.PartialChain : faults;
    }

    public bool IsValidUnder(X509Certificate2Collection authorities, params Oid[] uses) =>
        FaultsUnder(authorities, uses) == X509ChainStatusFlags.NoError;

    /// <summary>Returns the issuers from the nearest to the root, whether or not the chain is valid.</summary>
    public IReadOnlyList<X509Certificate2> IssuersUnder(X509Certificate2Collection authorities)
    {
        using var chain = NewChain(authorities, []);
        chain.Build(Leaf);
        return IssuersIn(chain);
    }

    /// <summary>Returns the issuers from the nearest to the root; none if the chain is not valid for these uses.</summary>
    public IReadOnlyList<X509Certificate2> ValidIssuersUnder(X509Certificate2Collection authorities, params Oid[] uses)
    {
        using var chain = NewChain(authorities, uses);
        return chain.Build(Leaf) ? IssuersIn(chain) : [];
    }

    /// <summary>
    /// Returns whether the certificate names each of these uses. Chain validation is not enough: it allows every use to a
    /// certificate that names none.
    /// </summary>
    public bool Lists(params Oid[] uses)
    {
        var listed = Leaf.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .SelectMany(extension => extension.EnhancedKeyUsages.Cast<Oid>()).Select(use => use.Value).ToHashSet();
        return uses.All(use => listed.Contains(use.Value));
    }

    /// <summary>Returns whether the certificate or one of its issuers meets a condition, such as being revoked.</summary>
    public bool Any(Func<X509Certificate2, bool> condition) => condition(Leaf) || Issuers.Any(condition);

    private static X509Certificate2 Copy(X509Certificate2 certificate) =>
        X509CertificateLoader.LoadCertificate(certificate.RawDataMemory.Span);

    /// <summary>A self-signed certificate is its own issuer.</summary>
    private static List<X509Certificate2> IssuersIn(X509Chain chain)
    {
        var certificates = chain.ChainElements.Select(element => element.Certificate).ToList();
        var isOwnIssuer = certificates is [var only] && TrustedIssuers.IsSelfSigned(only);
        return [.. certificates.Skip(isOwnIssuer ? 0 : 1).Select(Copy)];
    }

    private X509Chain NewChain(X509Certificate2Collection authorities, Oid[] uses)
    {
        var chain = new X509Chain { ChainPolicy = PolicyOf(authorities, Issuers, uses) };
        chain.ChainPolicy.VerificationTime = At;
        return chain;
    }
}
