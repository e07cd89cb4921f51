namespace KvStore.Http.Contracts.Membership;

/// <summary>What the node's executable prints for <c>kv recover</c>. The node is stopped, so it is not sent over HTTP.</summary>
/// <param name="Refusal">Why the ring cannot be recovered, or null.</param>
/// <param name="Gone">The number of partitions that have no copy left.</param>
/// <param name="Doubtful">The number of other partitions that may have lost acknowledged writes.</param>
internal sealed record RecoveryReport(
    string NodeId, string Cluster, string Epoch, uint Generation, ulong Number, int Partitions,
    IReadOnlyList<RecoveryReport.Member> Members, IReadOnlyList<string> Lost, string? Refusal, string? NextEpoch, int Gone,
    int Doubtful, IReadOnlyList<string> Consequences, bool RaisesLevel, bool Written) : ApiResponse
{
    public sealed record Member(string NodeId, string Address);
}
