namespace KvStore.Http.Contracts.Changes;

/// <summary>The response to a read of a change feed.</summary>
/// <param name="Position">The position that follows the events.</param>
/// <param name="Current">Whether the reader has caught up.</param>
internal sealed record ChangesResponse(IReadOnlyList<ChangeEvent> Events, string Position, bool Current) : ApiResponse;

/// <param name="Position">The stored position of a named reader; null if it has none.</param>
internal sealed record ReaderResponse(string? Position) : ApiResponse;
