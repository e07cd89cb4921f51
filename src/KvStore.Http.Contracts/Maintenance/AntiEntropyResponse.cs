namespace KvStore.Http.Contracts.Maintenance;

/// <summary>The response to <c>GET /v1/anti-entropy</c>.</summary>
/// <param name="Repair"><c>scrubbing</c>, <c>healing</c>, <c>verifying</c> or <c>idle</c>.</param>
/// <param name="Obstacle">Why damaged data cannot be healed, or null.</param>
internal sealed record AntiEntropyResponse(
    int Pairs, int Equal, int Differing, int Failing, long Done, long Failed, long KeysSent, long KeysReceived, long Tombstones,
    long Reaped, string Repair, long ScrubbedBytes, long RemainingBytes, long Healed, long Damaged, int DamagedPartitions,
    string? Obstacle, int SoundLogs, int UnverifiedLogs, int RemainingLogs) : ApiResponse;
