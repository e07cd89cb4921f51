namespace KvStore.Http.Contracts.Maintenance;

/// <summary>The response to <c>GET</c> and <c>POST /v1/compaction</c>.</summary>
internal sealed record CompactionResponse(
    bool Running, bool Abandoned, long RemainingBytes, long TableBytes, int Damage, bool DiskFull) : ApiResponse;
