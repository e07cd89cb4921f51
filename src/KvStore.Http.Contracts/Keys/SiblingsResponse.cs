namespace KvStore.Http.Contracts.Keys;

/// <summary>The response to a read of a key that has several values.</summary>
internal sealed record SiblingsResponse(string Outcome, string Message, IReadOnlyList<Base64Value> Siblings) : ApiResponse;

/// <summary>Bytes that need not be text.</summary>
internal sealed record Base64Value(ReadOnlyMemory<byte> Base64);
