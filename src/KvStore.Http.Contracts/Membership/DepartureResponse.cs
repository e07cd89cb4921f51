namespace KvStore.Http.Contracts.Membership;

/// <summary>The response to <c>GET /v1/ring/departure</c>.</summary>
/// <param name="State"><c>member</c>, <c>blocked</c>, <c>leaving</c> or <c>left</c>.</param>
/// <param name="Remaining">The number of partitions that have yet to move.</param>
internal sealed record DepartureResponse(string State, string Epoch, int Remaining, string? Advice) : ApiResponse;
