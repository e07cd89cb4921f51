namespace KvStore.Http.Contracts.Membership;

/// <summary>The response to <c>GET /v1/ring/plan</c>.</summary>
/// <param name="Sites">The sites after the change; null without sites.</param>
internal sealed record PlanResponse(
    string BaseEpoch, IReadOnlyList<string> Changes, int OwnersChanged, bool AtRisk, IReadOnlyList<string> Warnings,
    IReadOnlyList<SiteSummary>? Sites, IReadOnlyList<PlanResponse.Move> Moves) : ApiResponse
{
    public sealed record Move(int Partition, IReadOnlyList<string> From, IReadOnlyList<string> To, IReadOnlyList<Fill> Fills);

    public sealed record Fill(string Receiver, IReadOnlyList<string> Sources);
}
