using System.Text.Json;

namespace KvStore.Http.Contracts.Nodes;

/// <summary>
/// The fields of a <see cref="NodeStatus"/> that tell who has answered. Nothing is required, because that may be a node of any
/// release, or another server.
/// </summary>
/// <param name="Level">The first release reports no cluster version.</param>
internal sealed record StatusOrigin(
    string NodeId = "", string Cluster = "", string? Directory = null, string Version = "", int Level = 1)
{
    /// <summary>Returns no fields for a body of another form.</summary>
    public static StatusOrigin In(string body)
    {
        try
        {
            return JsonSerializer.Deserialize<StatusOrigin>(body, ApiJson.Options) ?? new StatusOrigin();
        }
        catch (JsonException)
        {
            return new StatusOrigin();
        }
    }
}
