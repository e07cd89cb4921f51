using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Outcomes;

/// <summary>The response to a change of the ring, a bucket or an account.</summary>
/// <param name="Outcome"><c>done</c>, <c>refused</c> or <c>unknown</c>.</param>
/// <param name="Message">After a completed change, it is empty unless it names members that have not confirmed it.</param>
/// <param name="Epoch">The ring epoch from which the change applies.</param>
internal record ChangeResponse(
    [property: JsonPropertyOrder(-1)] string Outcome,
    [property: JsonPropertyOrder(-1)] string Message,
    [property: JsonPropertyOrder(-1)] string Epoch) : ApiResponse
{
    /// <summary>The members that have not applied it yet. Only a completed change of the accounts has this field.</summary>
    [JsonPropertyOrder(-1)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Unconfirmed { get; init; }
}
