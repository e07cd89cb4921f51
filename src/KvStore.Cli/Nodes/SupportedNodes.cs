using KvStore.Core.Placement;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>Refuses the nodes of clusters that are too old, whose replies kv would misread.</summary>
internal static class SupportedNodes
{
    /// <exception cref="CliException">The status is not that of a node, or kv does not support its cluster.</exception>
    public static void Require(StatusOrigin status, string place)
    {
        if (status.NodeId.Length == 0)
            throw new CliException(
                ExitCode.Failed,
                $"the server at {place} is not a node of KvStore; nothing was done. Check that this is a node's HTTP port.");
        if (status.Level >= ClusterVersion.Lowest) return;
        throw new CliException(
            ExitCode.Failed,
            $"the node at {place} runs release {status.Version} at cluster version {status.Level}, and this kv needs "
            + $"version {ClusterVersion.Lowest} or higher; nothing was done. Use the kv of that release, or upgrade the "
            + "cluster: see docs/operations/upgrade.md.");
    }
}
