namespace KvStore.Http.Contracts.Keys;

/// <summary>The response to <c>GET /v1/explain</c>.</summary>
/// <param name="Equal">Whether all primaries that replied have the same state.</param>
internal sealed record ExplainResponse(
    string Key, string Bucket, string Policy, int Partition, string Epoch, int N, int R, int W, bool Equal,
    IReadOnlyList<ExplainResponse.Copy> Copies) : ApiResponse
{
    public sealed record Copy(
        string NodeId, string Address, string Role, string Answer, string Clock, IReadOnlyList<KeyVersion> Versions);
}
