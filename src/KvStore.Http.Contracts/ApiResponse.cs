using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts;

/// <summary>
/// The body of a response of the HTTP API. docs/reference/http-api.md explains the fields. Immutable.
/// <para>Invariants: (1) a property's name in snake case is the field's name, and the order of the properties is that of the
/// fields, which the console prints; (2) a field is required unless it has a default; (3) a field that the previous release
/// lacks has a default, because kv must work during a rolling upgrade.</para>
/// </summary>
internal abstract record ApiResponse
{
    [JsonPropertyOrder(-2)]
    public int Schema { get; init; } = 1;

    /// <summary>The text from which it was read, with any fields of another release. Null on the node that writes it.</summary>
    [JsonIgnore]
    public string? ReceivedJson { get; init; }
}
