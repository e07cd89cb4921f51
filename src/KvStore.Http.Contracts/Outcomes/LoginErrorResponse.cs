namespace KvStore.Http.Contracts.Outcomes;

/// <summary>The response to a request whose login has failed.</summary>
/// <param name="Login">The kind of failure, such as <c>unconfirmed</c>.</param>
/// <param name="Advice">What to set, if the port needs a login but has no password. Release 0.5.0 omits it.</param>
internal sealed record LoginErrorResponse(string Outcome, string Message, string Login, string? Advice = null) : ApiResponse;
