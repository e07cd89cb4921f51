namespace KvStore.Http.Contracts.Membership;

/// <summary>The response to <c>GET /v1/sites</c>.</summary>
internal sealed record SitesResponse(IReadOnlyList<SiteSummary> Sites, IReadOnlyList<string> SiteWarnings) : ApiResponse;

/// <summary>A site, and what its loss would do.</summary>
internal sealed record SiteSummary(string Name, bool Preferred, int Members, SiteSummary.Loss IfLost)
{
    public sealed record Loss(bool KeepsData, bool QuorumWrites, bool StrongWrites, bool RingChanges, string Summary);
}
