namespace KvStore.Http.Contracts.Accounts;

/// <summary>The response to <c>GET /v1/audit</c>.</summary>
/// <param name="Entries">Newest first.</param>
internal sealed record AuditResponse(string NodeId, IReadOnlyList<AuditResponse.Entry> Entries) : ApiResponse
{
    public sealed record Entry(
        string? Time, string Account, string Address, string Port, string Action, string Detail, string Outcome);
}
