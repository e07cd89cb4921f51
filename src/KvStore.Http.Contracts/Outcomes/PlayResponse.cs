namespace KvStore.Http.Contracts.Outcomes;

/// <summary>The response to a completed step of the web UI's playground, which kv demo also takes.</summary>
internal sealed record PlayResponse(string Outcome, string Message) : ApiResponse;
