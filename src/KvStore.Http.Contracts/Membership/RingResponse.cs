namespace KvStore.Http.Contracts.Membership;

/// <summary>The response to <c>GET /v1/ring</c>.</summary>
/// <param name="Level">The cluster version.</param>
/// <param name="Advice">How to finish a blocked change, or null.</param>
/// <param name="Owners">Null unless the request asks for the partitions.</param>
internal sealed record RingResponse(
    string Cluster, string Epoch, int Level, int Partitions, int Replicas, bool Changing, string? Advice, bool Proposing,
    int Moving, int Waiting, int Moved, IReadOnlyList<string> Staged, IReadOnlyList<RingResponse.Newcomer> Newcomers,
    IReadOnlyList<RingResponse.Member> Members, IReadOnlyList<string> Removed, IReadOnlyList<RingResponse.Placement>? Owners)
    : ApiResponse
{
    /// <summary>A node that a staged change adds.</summary>
    /// <param name="Replaces">The id of the lost node, or empty for a join.</param>
    public sealed record Newcomer(string NodeId, string Address, string Replaces);

    public sealed record Member(
        string NodeId, string Address, string Rack, int Weight, string Status, int Owns, int WillOwn, bool Reachable,
        string? Redis, string? Http);

    public sealed record Placement(int Partition, string Phase, IReadOnlyList<string> Primaries);
}
