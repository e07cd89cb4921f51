namespace KvStore.Http.WebUi.Responses;

/// <summary>The response to <c>GET /page/api/keys</c>. Immutable.</summary>
/// <param name="Keys">In hexadecimal.</param>
/// <param name="Next">The cursor; null at the end of the bucket.</param>
/// <param name="Searched">The share of the bucket that has been searched, from 0 to 1.</param>
internal sealed record KeySearchResponse(IReadOnlyList<string> Keys, string? Next, double Searched);
