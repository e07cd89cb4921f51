namespace KvStore.Http.Contracts.Accounts;

/// <summary>The response to <c>GET /v1/revoked-certificates</c>.</summary>
internal sealed record RevocationsResponse(string Epoch, IReadOnlyList<RevocationsResponse.Certificate> Certificates)
    : ApiResponse
{
    /// <param name="Revoked">The time of the revocation.</param>
    public sealed record Certificate(string Issuer, string Serial, string Subject, string? Revoked);
}
