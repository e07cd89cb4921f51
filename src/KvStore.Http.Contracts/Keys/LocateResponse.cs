namespace KvStore.Http.Contracts.Keys;

/// <summary>The response to <c>GET /v1/locate</c>.</summary>
internal sealed record LocateResponse(
    string Key, string Bucket, int Partition, string Epoch, int N, bool Moving, bool Degraded,
    IReadOnlyList<LocateResponse.Node> Nodes) : ApiResponse
{
    public sealed record Node(int Position, string NodeId, string Address, string Rack, string Role, bool Reachable);
}
