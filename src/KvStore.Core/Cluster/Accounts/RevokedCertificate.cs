namespace KvStore.Core.Accounts;

/// <summary>A certificate that no port accepts.</summary>
/// <param name="Id">The certificate.</param>
/// <param name="Subject">Its subject, for operators; empty if unknown.</param>
/// <param name="RevokedAt">When it was revoked, in seconds since 1970 (UTC).</param>
internal sealed record RevokedCertificate(CertificateId Id, string Subject, long RevokedAt);
