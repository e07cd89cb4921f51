using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transport.Tls;

/// <summary>
/// The authorities that sign for a cluster. A root is often shared by a whole organization, so a chain that merely leads to it
/// proves little. Immutable.
/// <para>Invariant: a listed authority counts only if no other known authority is below it, or if it has signed the own
/// certificate. Authorities are compared by key, because two of them may have one name.</para>
/// </summary>
internal sealed class TrustedIssuers
{
    private readonly X509Certificate2Collection _listed;
    private readonly HashSet<string> _keys;

    /// <param name="listed">The certificates of a CA file: roots, and optionally intermediate authorities.</param>
    /// <param name="own">This system's node certificate, whose issuer counts without being listed; or null.</param>
    public TrustedIssuers(X509Certificate2Collection listed, PresentedChain? own = null)
    {
        _listed = listed;
        var ownIssuers = own?.IssuersUnder(listed) ?? [];
        var parents = listed.Concat(ownIssuers).Where(authority => !IsSelfSigned(authority))
            .Select(authority => authority.Issuer).ToHashSet();
        var lowest = listed.Where(authority => !parents.Contains(authority.Subject));
        _keys = [.. lowest.Concat(ownIssuers.Take(1)).Select(KeyOf)];
    }

    /// <summary>The keys of the listed authorities that only complete chains.</summary>
    public IReadOnlyList<string> ChainOnlyKeys => [.. _listed.Where(authority => !Includes(authority)).Select(KeyOf)];

    public static bool IsSelfSigned(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData);

    /// <summary>Returns whether a certificate is valid for these uses, and one of the authorities itself has signed it.</summary>
    public bool HaveSigned(PresentedChain peer, params Oid[] uses) => peer.ValidIssuersUnder(_listed, uses).Take(1).Any(Includes);

    /// <summary>Returns whether a certificate is valid for these uses, and its chain has one of the authorities.</summary>
    public bool AreAbove(PresentedChain peer, params Oid[] uses) => peer.ValidIssuersUnder(_listed, uses).Any(Includes);

    /// <summary>Returns a listed authority that signs for the cluster, and has one of these keys; or null.</summary>
    public X509Certificate2? FindAmong(IReadOnlyList<string> keys) =>
        _listed.FirstOrDefault(authority => Includes(authority) && keys.Contains(KeyOf(authority)));

    private static string KeyOf(X509Certificate2 authority) => Convert.ToHexString(SHA256.HashData(authority.GetPublicKey()));

    private bool Includes(X509Certificate2 authority) => _keys.Contains(KeyOf(authority));
}
