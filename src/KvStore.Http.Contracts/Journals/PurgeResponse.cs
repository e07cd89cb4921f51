namespace KvStore.Http.Contracts.Journals;

/// <summary>The response to <c>POST /v1/journals/{bucket}/purge</c>.</summary>
internal sealed record PurgeResponse(string Outcome, bool Found, bool Complete, bool LogsTrimmed) : ApiResponse;
