using System.Text.Json;
using KvStore.Cli.Output;
using KvStore.Core.Placement;

namespace KvStore.Cli.Nodes;

/// <summary>Refuses the nodes of clusters that are too old, whose replies kv would misread.</summary>
internal static class SupportedNodes
{
    /// <exception cref="CliException">The status is that of a node whose cluster kv does not support.</exception>
    public static void Require(JsonElement status, string place)
    {
        var isNode = status.ValueKind == JsonValueKind.Object && status.Text("node_id").Length > 0;
        if (!isNode) return;
        // The first release reports no cluster version.
        var version = Math.Max(1, status.Number("level"));
        if (version >= ClusterVersion.Lowest) return;
        throw new CliException(
            ExitCode.Failed,
            $"the node at {place} runs release {status.Text("version")} at cluster version {version}, and this kv needs "
            + $"version {ClusterVersion.Lowest} or higher; nothing was done. Use the kv of that release, or upgrade the "
            + "cluster: see docs/operations/upgrade.md.");
    }
}
