namespace KvStore.Http.Contracts.Nodes;

/// <summary>The response to <c>GET /v1/links</c>.</summary>
internal sealed record LinksResponse(long Messages, long Items, long Expired, long Refused, long Lost) : ApiResponse;
