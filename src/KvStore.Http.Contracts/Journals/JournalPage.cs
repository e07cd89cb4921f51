using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Journals;

/// <summary>A page of one of the lists under <c>/v1/journals</c>.</summary>
/// <param name="Items">The rows. There may be none although more follow.</param>
/// <param name="Next">The <c>after</c> of the next page; null after the last.</param>
internal sealed record JournalPage<TRow>(
    [property: JsonPropertyOrder(-3)] IReadOnlyList<TRow> Items,
    [property: JsonPropertyOrder(-3)] string? Next) : ApiResponse
{
    /// <summary>In a list of events, the offset or sequence number that it has reached.</summary>
    [JsonRequired]
    public long? Position { get; init; }

    /// <summary>In a list of events, the last one that exists.</summary>
    [JsonRequired]
    public long? End { get; init; }
}
