namespace KvStore.Http.Contracts.Objects;

/// <summary>A page of the items of a hash, a list, a set, a sorted set, a stream or an array.</summary>
/// <param name="Next">The <c>after</c> of the next page; null after the last.</param>
internal sealed record ObjectPageResponse(string Type, long Size, string? Expires, IReadOnlyList<ObjectItem> Items, string? Next)
    : ApiResponse;

/// <summary>The body of a request that adds items. The node reads it token by token, to limit its memory.</summary>
internal sealed record ObjectItemsRequest(IReadOnlyList<ObjectItem> Items);
