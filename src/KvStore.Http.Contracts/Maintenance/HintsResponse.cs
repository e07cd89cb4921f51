namespace KvStore.Http.Contracts.Maintenance;

/// <summary>The response to <c>GET /v1/hints</c>.</summary>
internal sealed record HintsResponse(
    long Hints, long Bytes, long Delivered, long GivenUp, long TakingRate, IReadOnlyList<HintsResponse.Owner> Owners)
    : ApiResponse
{
    /// <summary>A primary for which the node holds hints.</summary>
    public sealed record Owner(string NodeId, int Hints);
}
