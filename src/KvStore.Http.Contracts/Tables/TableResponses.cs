using System.Text.Json;
using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Tables;

/// <summary>The response to <c>GET /v1/tables</c>.</summary>
/// <param name="Next">The <c>after</c> of the next page; null after the last.</param>
internal sealed record TableNamesResponse(IReadOnlyList<string> Tables, string? Next) : ApiResponse;

/// <summary>The response to <c>GET /v1/tables/{table}</c>.</summary>
/// <param name="Table">The description, in DynamoDB's JSON.</param>
internal sealed record TableResponse(JsonElement Table) : ApiResponse;

/// <summary>The response to <c>PUT /v1/tables/{table}</c>.</summary>
/// <param name="Table">The description, in DynamoDB's JSON.</param>
internal sealed record TableCreationResponse(string Outcome, bool Created, JsonElement Table) : ApiResponse;

/// <summary>The response to <c>GET /v1/tables/{table}/items</c>.</summary>
/// <typeparam name="TItem">A type that is written in DynamoDB's JSON.</typeparam>
/// <param name="Next">The <c>after</c> of the next page; null after the last.</param>
internal sealed record TableItemsResponse<TItem>(IReadOnlyList<TItem> Items, string? Next) : ApiResponse;

/// <summary>The response to <c>POST /v1/tables/{table}/items</c>.</summary>
internal sealed record TableWriteResponse(string Outcome, int Written, int Kept) : ApiResponse
{
    /// <summary>How many of the kept items equal those of the request. Release 0.5.0 omits it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? KeptEqual { get; init; }
}
