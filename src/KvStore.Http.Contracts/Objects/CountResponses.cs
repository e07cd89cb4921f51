namespace KvStore.Http.Contracts.Objects;

/// <summary>The response to a push to a list.</summary>
internal sealed record ListSizeResponse(long Size) : ApiResponse;

/// <summary>The number of fields or members that were new.</summary>
internal sealed record AddedResponse(long Added) : ApiResponse;

/// <summary>The number of elements that were removed from a list.</summary>
internal sealed record RemovedResponse(long Removed) : ApiResponse;
