using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Maintenance;

/// <summary>The response to <c>POST /v1/repair</c>.</summary>
internal sealed record RepairResponse(int Pairs) : ApiResponse
{
    /// <summary>The repair's first step. It is absent if only anti-entropy was started.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Repair { get; init; }
}
