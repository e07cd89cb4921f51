using System.Text.Json;
using KvStore.Cli.Output;
using KvStore.Core.Placement;

namespace KvStore.Cli.Nodes;

/// <summary>
/// The cluster version that requests need. It is lower for kv than for a node of this release, because kv also works with
/// the nodes of releases 0.3.0 and 0.4.0, which serve version 4.
/// </summary>
internal static class RequiredVersion
{
    /// <summary>Whether a node's status shows a cluster version that is too low for kv or for that node.</summary>
    public static bool IsMissingIn(JsonElement status)
    {
        var isEarlierRelease = status.Number("can_do") < ClusterVersion.V6;
        return status.Number("level") < (isEarlierRelease ? ClusterVersion.V4 : ClusterVersion.Lowest);
    }

    /// <summary>Stops a bulk write before it begins. At version 4, a node that waits refuses the writes by itself.</summary>
    public static void Check(int clusterVersion)
    {
        if (clusterVersion < ClusterVersion.V4) throw Refusal(clusterVersion);
    }

    public static CliException Refusal(int clusterVersion) =>
        new(ExitCode.Failed, $"nothing was changed. {VersionGate.Requirement(clusterVersion)} See {Installation.Kv} status.");
}
