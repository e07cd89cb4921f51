namespace KvStore.Http.Contracts.Keys;

/// <summary>The response to a request that does not fit the type of its key.</summary>
/// <param name="Type">The key's type, if it is known.</param>
internal sealed record WrongTypeResponse(string Outcome, string Message, string? Type) : ApiResponse;
