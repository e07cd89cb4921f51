using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Restore;

/// <summary>The response to <c>POST /v1/restore/accounts/plan</c>.</summary>
internal sealed record AccountsPlanResponse : ApiResponse
{
    /// <summary>Whether the cluster has nothing of the backup's accounts. Release 0.5.0 omits it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Missing { get; init; }

    public required IReadOnlyList<Step> Accounts { get; init; }

    /// <param name="Action"><c>create</c>, <c>keep</c> or <c>replace</c>.</param>
    public sealed record Step(string Name, string Action, IReadOnlyList<string> UnusableAccessKeys);
}
