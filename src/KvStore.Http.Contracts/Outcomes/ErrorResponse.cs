using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Outcomes;

/// <summary>The response to a request that has failed.</summary>
/// <param name="Outcome"><c>refused</c>, <c>unknown</c> or <c>not found</c>.</param>
/// <param name="Message">What happened, whether anything changed, and what to do.</param>
internal sealed record ErrorResponse(string Outcome, string Message) : ApiResponse
{
    /// <summary>Present where a <see cref="ChangeResponse"/> may be expected, and usually empty.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Epoch { get; init; }

    public static ErrorResponse Refused(string message) => new("refused", message);

    public static ErrorResponse Unknown(string message) => new("unknown", message);

    public ErrorResponse WithEmptyEpoch() => this with { Epoch = "" };
}
